// Formats what a healed node has not given up: resources (liveness/leak) and
// degraded modes (liveness/degraded).
#ifndef WR_SIM_EXPLAIN_LEAK_MESSAGES_H_
#define WR_SIM_EXPLAIN_LEAK_MESSAGES_H_

#include <string>

#include "sim/harness/white_box_facts.h"

namespace wringer::sim {

// "n2 in group 3 is idle, but still has 17 open requests   (limit 0)".
std::string LeakText(const Leak& leak);

// "n1 did not count n3 as a current replica from 2.1 s to 5.1 s, although ...".
std::string LastingModeText(const LastingMode& lasting);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_LEAK_MESSAGES_H_
