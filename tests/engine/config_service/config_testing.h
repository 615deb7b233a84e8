// The nodes of the tests in this directory.
#ifndef WR_TESTS_ENGINE_CONFIG_SERVICE_CONFIG_TESTING_H_
#define WR_TESTS_ENGINE_CONFIG_SERVICE_CONFIG_TESTING_H_

#include "engine/base/types.h"

namespace wringer::config_service {

inline constexpr NodeId kA{1};
inline constexpr NodeId kB{2};
inline constexpr NodeId kC{3};

}  // namespace wringer::config_service

#endif  // WR_TESTS_ENGINE_CONFIG_SERVICE_CONFIG_TESTING_H_
