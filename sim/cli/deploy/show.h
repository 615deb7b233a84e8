// What `wringer deploy` prints: plans and the state of the nodes.
#ifndef WR_SIM_CLI_DEPLOY_SHOW_H_
#define WR_SIM_CLI_DEPLOY_SHOW_H_

#include "engine/server/deploy/request.h"

namespace wringer::cli {

deploy::Outcome ShowPlan(const deploy::Request& request);
deploy::Outcome ShowStatus(const deploy::Request& request, bool as_json);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_DEPLOY_SHOW_H_
