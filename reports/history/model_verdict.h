// The result of checking a history with a user's model (reports/models).
#ifndef WR_REPORTS_HISTORY_MODEL_VERDICT_H_
#define WR_REPORTS_HISTORY_MODEL_VERDICT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wringer::reports {

// Calls are named by their ModelCall::source.
struct ModelVerdict {
  enum class Result : std::uint8_t { kLegal, kIllegal, kUndecided };
  Result result = Result::kLegal;
  std::size_t answered_calls = 0;
  std::size_t unknown_calls = 0;
  std::size_t partitions = 0;
  std::uint64_t model_steps = 0;  // those that the model itself has computed

  // The rest is for kIllegal. No order explains the history up to the response
  // of `failed_call`.
  std::size_t failed_call = 0;
  // That call, and the last writes before it or beside it, in order of call.
  std::vector<std::size_t> shown_calls{};
  std::size_t omitted_overlapping_writes = 0;
  struct Possibility {
    std::string state;
    std::string result;  // of `failed_call` in that state, as JSON
  };
  // Some states that the model can have before that response.
  std::vector<Possibility> possibilities{};
  bool has_more_possibilities = false;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_MODEL_VERDICT_H_
