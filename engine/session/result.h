// The result of executing one command. A retry of the command gets the same
// result.
#ifndef WR_ENGINE_SESSION_RESULT_H_
#define WR_ENGINE_SESSION_RESULT_H_

#include <string>

#include "engine/base/coding.h"
#include "engine/base/types.h"
#include "engine/wire/messages.h"

namespace wringer::session {

struct Result {
  wire::Outcome outcome = wire::Outcome::kOk;
  bool found = false;
  bool cas_applied = false;
  OpId tag;  // version tag that the command read or wrote
  // The current value if a compare failed. For a batch, a transaction step, an
  // index step or a shard change: its encoded result.
  std::string value;
  bool is_record = false;  // `value` is an encoded record of fields
  LogPosition position;
  bool operator==(const Result&) const = default;
};

void EncodeResult(const Result& result, Writer& out);
Result DecodeResult(Reader& in);  // malformed input makes `in` fail

}  // namespace wringer::session

#endif  // WR_ENGINE_SESSION_RESULT_H_
