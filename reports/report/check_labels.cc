#include "reports/report/check_labels.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

struct KnownCheckLabels {
  Slice check;     // its name, or else its id
  Slice property;  // empty if the name is neutral
  Slice violated;
};

// The first match counts, so names come before ids.
constexpr KnownCheckLabels kKnownCheckLabels[] = {
    {"deleted keys are purged", "tombstone purging", "deleted keys not purged"},
    {"availability", "", "availability too low"},
    {"echo", "", "wrong echo"},
    {"model", "", "not linearizable"},
    {"final sets", "", "wrong final set"},
    {"final sums", "", "wrong final sum"},
    {"logs and offsets", "", "inconsistent log"},
    {"unique ids", "ID uniqueness", "duplicate ID"},
    {"linearizable set", "set linearizability", "set not linearizable"},

    {"linearizable", "linearizability", "not linearizable"},
    {"lost-acks", "durability", "acknowledged writes lost"},
    {"phantoms", "data integrity", "phantom values"},
    {"convergence", "convergence", "replicas differ"},
    {"at-most-once", "", "request applied twice"},
    {"scans", "scan consistency", "inconsistent scan"},
    {"staleness", "", "bounded staleness exceeded"},
    {"sums", "total balance", "total balance changed"},
    {"fencing", "lock fencing", "write by a stale lock holder"},
    {"expiry", "expiry", "incorrect expiry"}};

// The checks of collections find several kinds of violation.
constexpr Slice kCollections[] = {"bank", "counter", "queue", "set"};
constexpr std::pair<FindingKind, Slice> kCollectionFailures[] = {
    {FindingKind::kChangedSum, "total balance changed"},
    {FindingKind::kDirtyRead, "refused element returned"},
    {FindingKind::kDuplicateApply, "element dequeued twice"},
    {FindingKind::kDuplicateElement, "duplicate element"},
    {FindingKind::kLostAck, "element lost"},
    {FindingKind::kLostBalance, "account without a balance"},
    {FindingKind::kMissingAccount, "missing account"},
    {FindingKind::kNegativeBalance, "negative balance"},
    {FindingKind::kPhantom, "phantom element"},
    {FindingKind::kStaleRead, "stale read"},
    {FindingKind::kUnexpectedAccount, "unexpected account"},
    {FindingKind::kWrongSum, "impossible counter value"}};

}  // namespace

CheckLabels CheckLabelsOf(const CheckResult& check) {
  const std::string& name = check.name;
  if (!check.findings.empty() &&
      check.findings[0].kind == FindingKind::kLateConvergence) {
    return {"convergence", name, "did not converge in time"};
  }
  if (!check.findings.empty() &&
      check.findings[0].kind == FindingKind::kStaleRead &&
      check.id == kLostAcksCheck) {
    return {"durability", name, "acknowledged writes missed"};
  }
  if (!check.findings.empty() &&
      absl::c_linear_search(kCollections, Slice(name))) {
    for (const auto& [kind, failure] : kCollectionFailures) {
      if (kind != check.findings[0].kind) continue;
      return {name, name, std::string(failure)};
    }
  }
  for (const auto& [known, property, violated] : kKnownCheckLabels) {
    if (known != Slice(name) && known != Slice(check.id)) continue;
    return {property.empty() ? name : std::string(property), name,
            std::string(violated)};
  }
  if (check.is_performance_limit)
    return {name, name, absl::StrCat(name, " too high")};
  if (name.starts_with("fresh reads")) return {name, name, "stale reads"};
  if (name.ends_with("serializable")) {
    return {name, name, absl::StrCat("not ", name)};
  }
  return {name, name, absl::StrCat(name, " violated")};
}

}  // namespace wringer::reports
