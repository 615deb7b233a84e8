#include "engine/base/run_context.h"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "engine/base/check.h"

namespace wringer {
namespace {

constinit RunContext default_context;

}  // namespace

constinit RunContext* current_run = &default_context;

void RunContext::OnCheckFailed(const char* file, int line,
                               const char* condition,
                               const std::string& message) {
  std::fprintf(stderr, "%s:%d: check failed: %s%s%s\n", file, line, condition,
               message.empty() ? "" : ": ", message.c_str());
  std::fflush(stderr);
  std::abort();
}

void FailCheck(const char* file, int line, const char* condition) {
  FailCheck(file, line, condition, std::string());
}

void FailCheck(const char* file, int line, const char* condition,
               const std::string& message) {
  CurrentRun().OnCheckFailed(file, line, condition, message);
  std::abort();  // for g++, which ignores [[noreturn]] on virtual functions
}

RunContext* SetCurrentRun(RunContext* context) {
  return std::exchange(current_run,
                       context != nullptr ? context : &default_context);
}

}  // namespace wringer
