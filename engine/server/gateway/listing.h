// SCAN and KEYS: list keys in order, by reading ranges.
//
// Each step reads a range of keys; each group reads its part at one point in
// time. A key that exists during the whole scan is listed exactly once.
#ifndef WR_ENGINE_SERVER_GATEWAY_LISTING_H_
#define WR_ENGINE_SERVER_GATEWAY_LISTING_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/server/gateway/gateway.h"
#include "engine/server/gateway/task.h"
#include "engine/server/resp/parser.h"

namespace wringer::gateway {

struct Listing {
  bool lists_all_keys = false;  // KEYS: continues to the end
  // Which types of values are listed.
  bool includes_strings = true;
  bool includes_records = true;
  std::string start_key;  // the first key that may be listed
  std::string pattern = "*";
  std::uint32_t keys_per_step = 10;  // keys read in a step
};

// Reads the arguments of KEYS or SCAN. Returns the error for the client, or an
// empty string.
std::string ReadListing(const resp::Parser& arguments, Cursors* cursors,
                        Listing* listing);

Task* StartListing(Gateway* gateway, const Caller& caller, Listing listing);

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_LISTING_H_
