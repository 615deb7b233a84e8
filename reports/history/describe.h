// Describes the contents of a history, so that all reports use the same words.
#ifndef WR_REPORTS_HISTORY_DESCRIBE_H_
#define WR_REPORTS_HISTORY_DESCRIBE_H_

#include <cstdint>
#include <string>

#include "reports/history/history.h"

namespace wringer::reports {

// "1 key", "3 keys". `noun` forms its plural with an s.
std::string PluralizedCount(std::uint64_t count, Slice noun);
// Returns at most three digits and a unit: "1.8 s", "255 ms", "40.2 us".
std::string DurationText(std::int64_t ns);
// A moment of the run, always in seconds to the millisecond: "7.412 s".
std::string TimestampText(std::int64_t ns);
// The tag of a value that no write can have stored. Reading it is a phantom.
inline constexpr Tag kGarbageTag = Tag{1} << 62;
// Returns for example "v902", "nothing" for tag 0, or "garbage".
std::string VersionText(Tag tag);
// Returns the key as text, such as "k17". Unprintable bytes are escaped: \x00.
std::string KeyText(const History& history, KeyId key);
// An operation and its result:
//   "put k17 = v902", "get k17 -> v871", "cas k17 v5 => v9 refused, saw v7".
std::string ActionText(const History& history, const Operation& op);
// "acknowledged by n2 (leader, term 4)", "served by n4", "outcome unknown".
std::string OutcomeText(const History& history, const Operation& op);
// "client 3's put k17 = v902 was acknowledged by n2 at 7.412 s."
std::string ResponseText(const History& history, const Operation& op);
// "client 3"
std::string ClientText(const Operation& op);

// Returns the last role event of `node` at or before `ns`. Returns null if
// there is none, or if the node went down between that event and `ns`.
const NodeEvent* RoleAt(const History& history, NameId node, std::int64_t ns);
// The role of the node that answered `op`. Null if it has none, or if it has
// replicas in several groups: the history does not say which one answered.
const NodeEvent* RoleOfResponder(const History& history, const Operation& op);

// Marks a leader event whose term the simulator assigned, only to order the
// leaders.
inline constexpr char kSyntheticTermNote[] = "term counted by the simulator";
// "term 3"; empty if the node itself knows of no term.
std::string TermText(const NodeEvent& role);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_DESCRIBE_H_
