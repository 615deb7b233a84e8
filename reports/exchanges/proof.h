// Helpers with which the checks read a transcript and describe what they find.
#ifndef WR_SIM_MAELSTROM_CHECKS_PROOF_H_
#define WR_SIM_MAELSTROM_CHECKS_PROOF_H_

#include <string>

#include "reports/check/check_result.h"
#include "sim/maelstrom/protocol/message.h"
#include "sim/maelstrom/protocol/transcript.h"

namespace wringer::sim::maelstrom {

inline bool IsOk(const Call& call) {
  return call.outcome == reports::Outcome::kOk;
}
// The bodies of a call. A missing reply is null.
Json RequestOf(const Transcript& transcript, const Call& call);
Json ReplyOf(const Transcript& transcript, const Call& call);

// Text of a program, shortened and safe to print.
std::string Excerpt(Slice text);

// Builds a finding. Its `calls` are the events that prove it, and its time is
// that of the last one.
class Proof {
 public:
  Proof(const Transcript* transcript, reports::Finding finding)
      : transcript_(*transcript), finding_(std::move(finding)) {}

  // "At 1.204 s c1 sent {...} to n2, which answered {...} at 1.210 s."
  Proof& Show(const Call& call);
  Proof& Mark(const Call& call);
  Proof& Mark(EventIndex event);
  template <typename... Parts>
  Proof& Say(const Parts&... parts) {
    finding_.Say(parts...);
    return *this;
  }
  // Ends the explanation with the rule, and adds the finding as an example of
  // its kind.
  void Breaks(Slice rule, reports::CheckResult* result);

 private:
  const Transcript& transcript_;
  reports::Finding finding_;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_CHECKS_PROOF_H_
