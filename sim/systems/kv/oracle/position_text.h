// The form of log positions in findings: "entry 25 of term 1".
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_POSITION_TEXT_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_POSITION_TEXT_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/types.h"

namespace wringer::sim {

inline std::string PositionText(const LogPosition& position) {
  if (position.index == LogIndex()) return "no entry";
  return absl::StrCat("entry ", position.index.value(), " of term ",
                      position.term.value());
}

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_POSITION_TEXT_H_
