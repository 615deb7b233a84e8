// What `wringer deploy` prints: plans and the state of the nodes.
#ifndef WR_SIM_CLI_DEPLOY_SHOW_H_
#define WR_SIM_CLI_DEPLOY_SHOW_H_

#include "engine/server/deploy/order.h"

namespace wringer::cli {

deploy::Outcome ShowPlan(const deploy::Order& order);
deploy::Outcome ShowStatus(const deploy::Order& order, bool as_json);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_DEPLOY_SHOW_H_
