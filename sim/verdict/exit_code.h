// The exit codes of `wringer`, and of every program made with the library.
#ifndef WR_SIM_VERDICT_EXIT_CODE_H_
#define WR_SIM_VERDICT_EXIT_CODE_H_

namespace wringer::sim {

enum ExitCode : int {
  kHeld = 0,     // the command succeeded, and every check held
  kFinding = 1,  // a run failed a check, or the engine crashed
  kUsage = 2,    // wrong usage or a wrong scenario; nothing ran
  kNotDeterministic = 3,
  kInconclusive = 4,  // no verdict: a budget ran out, or nothing was tested
  kToolFailed = 5,
  kSelfTestFailed = 6,
  kCutShort = 7,  // crashcheck --run: no failure, but a limit ended the search
  kInterrupted = 130,
};

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EXIT_CODE_H_
