// QUERY: a query in the language of docs/database/queries.md. The replies are:
//
//   scan       [next key or nil, [[key, value or [field, value, ...]], ...]]
//   count      integer
//   sum        integer, or text if the sum has decimals
//   min, max   value or nil
//   with `by`  [[value of by or nil, result], ...]
//   explain    lines of text; the same for commands on indexes
#ifndef WR_ENGINE_SERVER_GATEWAY_QUERY_TASK_H_
#define WR_ENGINE_SERVER_GATEWAY_QUERY_TASK_H_

#include <cstdint>
#include <string>

#include "engine/server/gateway/gateway.h"
#include "engine/server/gateway/task.h"

namespace wringer::gateway {

// Returns null if the reply is known immediately. Then `*reply` holds it; it
// may be an error.
Task* StartQuery(Gateway* gateway, const Caller& caller, Slice text,
                 std::string* reply);

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_QUERY_TASK_H_
