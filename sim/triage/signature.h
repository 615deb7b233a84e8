// The one definition of "the same failure". Buckets, shrinking, experiments and
// known failures all use SignatureOf and Matches.
//
// A signature is a symptom, and is computed from one run. Two bugs can share a
// symptom, and one bug can have several.
//
//   violation             fields besides the rule
//   exit                  the code; the panic message, or else the last line
//   crash                 the signal, Halt::own_frames; the panic message
//   lost write            its fate (sim/verdict/lost_values.h)
//   outage                the first line that a node printed since its last
//                         start, and that none printed before the first fault
//   assertion, workload   its name
//   exception             its message
//   latency               the name of the limit, such as "p99"
#ifndef WR_SIM_TRIAGE_SIGNATURE_H_
#define WR_SIM_TRIAGE_SIGNATURE_H_

#include <optional>
#include <string>
#include <vector>

#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/scenario/signature.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

// The rules of failures that are no Violation: the expected violation did not
// appear, or the run crashed its worker, hung, or used too much memory.
inline constexpr Slice kViolationNotSeen = "expectation/not-seen";
inline constexpr Slice kEngineCrash = "engine/crash";
inline constexpr Slice kEngineHang = "engine/hang";
inline constexpr Slice kEngineMemory = "engine/memory";

Signature SignatureOf(const Violation& violation);
// That of Verdict::principal_violation, or kViolationNotSeen. Nullopt if the
// run has neither.
std::optional<Signature> SignatureOf(const Verdict& verdict);
// REQUIRES: the job did not complete.
Signature SignatureOf(const JobResult& death);
// The distinct signatures of all that fails the run, the principal one first.
std::vector<Signature> FailingSignatures(const Verdict& verdict);

// A pattern for this symptom only: it also says which fields are absent. So a
// lost write without a fate does not stand for all lost writes.
Signature ExactPattern(Signature signature);

// True if each field that `pattern` sets is equal; "" stands for an absent one.
// `stack` may omit the outer frames. `log` need only be contained, in any line
// since the node's last start.
bool Matches(const Signature& pattern, const Violation& violation);
// The same for a failure that is no Violation.
bool Matches(const Signature& pattern, const Signature& signature);
// The first violation that matches, even a permitted one; null if none does.
const Violation* FindMatch(const Signature& pattern, const Verdict& verdict);
// If a violation that fails the run matches, makes it the principal one.
void MakePrincipal(const Signature& pattern, Verdict* verdict);

// Six hex digits.
std::string FingerprintOf(const Signature& signature);
// For users and for files: "lost-ack-7f3a9c".
std::string FailureName(const Signature& signature);
// The fields that are set, as keys and TOML values: {"exit", "1"}.
std::vector<std::pair<Slice, std::string>> FieldsOf(const Signature& signature);
// As a row of `known.match`: { rule = "liveness/halt", exit = 1 }.
std::string SignatureText(const Signature& signature);
void WriteSignature(const Signature& signature, reports::JsonWriter* json);
Signature ReadSignature(const reports::Json& object);

// One line about a job that did not complete.
std::string WorkerFailureText(const JobResult& death);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_SIGNATURE_H_
