// The form of log positions in findings: "term/index".
#ifndef WR_SIM_KV_ORACLE_POSITION_TEXT_H_
#define WR_SIM_KV_ORACLE_POSITION_TEXT_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/types.h"

namespace wringer::sim {

inline std::string PositionText(const LogPosition& position) {
  return absl::StrCat(position.term.value(), "/", position.index.value());
}

}  // namespace wringer::sim

#endif  // WR_SIM_KV_ORACLE_POSITION_TEXT_H_
