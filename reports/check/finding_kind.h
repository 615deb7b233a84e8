// What a check has found.
#ifndef WR_REPORTS_CHECK_FINDING_KIND_H_
#define WR_REPORTS_CHECK_FINDING_KIND_H_

#include <cstddef>
#include <cstdint>

namespace wringer::reports {

enum class FindingKind : std::uint8_t {
#define WR_FINDING_KIND(id, name) id,
#include "reports/check/finding_kinds.def"
#undef WR_FINDING_KIND
};

inline constexpr const char* kFindingKindNames[] = {
#define WR_FINDING_KIND(id, name) name,
#include "reports/check/finding_kinds.def"
#undef WR_FINDING_KIND
};

// "lost-ack".
constexpr const char* FindingKindName(FindingKind kind) {
  return kFindingKindNames[std::size_t(kind)];
}

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FINDING_KIND_H_
