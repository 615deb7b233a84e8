// The groups of the tests in this directory.
#ifndef WR_TESTS_ENGINE_SHARD_SHARD_TESTING_H_
#define WR_TESTS_ENGINE_SHARD_SHARD_TESTING_H_

#include "engine/base/types.h"

namespace wringer::shard {

inline constexpr GroupId kA{2};
inline constexpr GroupId kB{3};

}  // namespace wringer::shard

#endif  // WR_TESTS_ENGINE_SHARD_SHARD_TESTING_H_
