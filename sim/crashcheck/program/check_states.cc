#include "sim/crashcheck/program/check_states.h"

#include <cctype>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/file_times.h"

namespace wringer::sim {
namespace {

class StateChecker {
 public:
  StateChecker(const Recording& recording,
               const std::vector<ProgramCrash>& crashes,
               const Promises& promises, Verifier* verifier)
      : recording_(recording),
        crashes_(crashes),
        promises_(promises),
        verifier_(*verifier) {}

  absl::StatusOr<StateVerdicts> Run(
      const std::function<bool()>& is_over,
      const std::function<void(const StateVerdicts&)>& progress) {
    while (true) {
      WR_RETURN_IF_ERROR(StartMore(is_over));
      if (verifier_.running() == 0) break;
      const auto [id, verdict] = verifier_.Wait();
      if (verdict.broken) return absl::InternalError(verdict.message);
      const bool second = id >= crashes_.size();
      if (!second && !verdict.good) {
        again_.push_back(id);
        continue;
      }
      const std::size_t crash = second ? id - crashes_.size() : id;
      result_.flaky += second && verdict.good;
      if (!second || !verdict.good) {
        verifier_.Remember(StateOf(crash), PromisesOf(crash), verdict);
      }
      Note(crash, verdict);
      if (progress) progress(result_);
    }
    for (auto& [kind, failure] : result_.failures) {
      absl::c_stable_sort(failure.crashes,
                          [this](std::size_t a, std::size_t b) {
                            return crashes_[a].lost < crashes_[b].lost;
                          });
      failure.message = messages_[failure.crashes.front()];
    }
    return std::move(result_);
  }

 private:
  // A state that fails is checked again, because the check may be flaky. The
  // first check of state i has the id i, the second crashes_.size() + i.
  absl::Status StartMore(const std::function<bool()>& is_over) {
    while (verifier_.running() < verifier_.limit()) {
      std::size_t id = next_;
      std::size_t crash = next_;
      if (!again_.empty()) {
        crash = again_.back();
        id = crashes_.size() + crash;
        again_.pop_back();
      } else if (next_ < crashes_.size() && !(is_over && is_over())) {
        ++next_;
        const CheckOutcome* known =
            verifier_.Known(StateOf(crash), PromisesOf(crash));
        if (known != nullptr) {
          Note(crash, *known);
          continue;
        }
      } else {
        break;
      }
      WR_RETURN_IF_ERROR(
          verifier_.Start(id, StateOf(crash), PromisesOf(crash)));
    }
    return absl::OkStatus();
  }

  DurableImage StateOf(std::size_t crash) const {
    return WithTimes(recording_, crashes_[crash].operation,
                     crashes_[crash].state);
  }
  std::string PromisesOf(std::size_t crash) const {
    return promises_[crashes_[crash].promises];
  }

  void Note(std::size_t crash, const CheckOutcome& verdict) {
    ++result_.verified;
    if (verdict.good) return;
    ++result_.failed;
    result_.failures[KindOfMessage(verdict.message)].crashes.push_back(crash);
    messages_[crash] = verdict.message;
  }

  const Recording& recording_;
  const std::vector<ProgramCrash>& crashes_;
  const Promises& promises_;
  Verifier& verifier_;
  std::size_t next_ = 0;
  std::vector<std::size_t> again_;  // states that need a second check
  std::map<std::size_t, std::string> messages_;
  StateVerdicts result_;
};

}  // namespace

std::string KindOfMessage(const std::string& message) {
  std::string kind;
  for (const char c : message) {
    const bool digit = std::isdigit(static_cast<unsigned char>(c)) != 0;
    if (digit && !kind.empty() && kind.back() == '#') continue;
    kind += digit ? '#' : c;
  }
  return kind;
}

absl::StatusOr<StateVerdicts> CheckStates(
    const Recording& recording, const std::vector<ProgramCrash>& crashes,
    const Promises& promises, Verifier* verifier,
    const std::function<bool()>& is_over,
    const std::function<void(const StateVerdicts&)>& progress) {
  return StateChecker(recording, crashes, promises, verifier)
      .Run(is_over, progress);
}

}  // namespace wringer::sim
