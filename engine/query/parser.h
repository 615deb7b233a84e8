// Reads the query language (docs/database/queries.md).
#ifndef WR_ENGINE_QUERY_PARSER_H_
#define WR_ENGINE_QUERY_PARSER_H_

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/query/query.h"

namespace wringer::query {

// If `text` is no valid query, returns kInvalidArgument with the mistake, its
// position and how to correct it:
//
//   unknown keyword "wehre" at character 13: scan user:* >wehre< city = 'Oslo';
//   did you mean "where"?
//
// The message has one line, even if the text has several. No input makes the
// parser crash.
absl::StatusOr<Query> Parse(Slice text);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_PARSER_H_
