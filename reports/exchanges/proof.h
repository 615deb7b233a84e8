// Helpers with which the checks of exchanges describe what they find.
#ifndef WR_REPORTS_EXCHANGES_PROOF_H_
#define WR_REPORTS_EXCHANGES_PROOF_H_

#include <cstdint>
#include <string>
#include <utility>

#include "reports/check/check_result.h"
#include "reports/history/describe.h"
#include "reports/history/exchanges.h"

namespace wringer::reports {

// Text from the system under test, shortened and safe to print.
std::string Excerpt(Slice text);
// The node that was asked, or "the server" if that is unknown.
Slice ServerName(const History& history, const Exchange& call);

// Builds a finding. Its time is that of the last call or message that it marks,
// and its faults are those that were active around them.
class FindingBuilder {
 public:
  // `history` must outlive this object.
  FindingBuilder(const History* history, Finding finding)
      : history_(*history), finding_(std::move(finding)) {}

  // Marks the call, and says "At 1.204 s c1 sent `read` to n2. n2 returned
  // ...".
  FindingBuilder& DescribeCall(const Exchange& call);
  FindingBuilder& MarkCall(const Exchange& call);
  FindingBuilder& MarkCall(MessageIndex message);
  template <typename... Parts>
  FindingBuilder& AddSentence(const Parts&... parts) {
    finding_.AddSentence(parts...);
    return *this;
  }
  // Adds a note that Maelstrom does not check this property, if the history
  // uses Maelstrom's protocol.
  FindingBuilder& NoteStricterThanMaelstrom();
  // Ends the explanation with the rule, and adds the finding as an example of
  // its kind.
  void FinishWithRule(Slice rule, CheckResult* result);

 private:
  void MarkTime(std::int64_t ns);

  const History& history_;
  Finding finding_;
  std::int64_t first_ns_ = kNeverNs;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_EXCHANGES_PROOF_H_
