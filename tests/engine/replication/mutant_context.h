// Switches a planted bug on while it lives, for tests of a protocol alone.
#ifndef WR_TESTS_ENGINE_REPLICATION_MUTANT_CONTEXT_H_
#define WR_TESTS_ENGINE_REPLICATION_MUTANT_CONTEXT_H_

#include "engine/base/marks.h"
#include "engine/base/run_context.h"

namespace wringer::replication {

class MutantContext : public RunContext {
 public:
  explicit MutantContext(Mutant mutant) {
    mutant_on[std::size_t(mutant)] = true;
    former_ = SetCurrentRun(this);
  }
  ~MutantContext() override { SetCurrentRun(former_); }

 private:
  RunContext* former_ = nullptr;
};

}  // namespace wringer::replication

#endif  // WR_TESTS_ENGINE_REPLICATION_MUTANT_CONTEXT_H_
