// Builds the replies of a run (Redis commands that take effect together, see
// run.h) piece by piece, as the results arrive. So a long reply, such as an
// MGET of thousands of long values, is never fully in memory.
#ifndef WR_ENGINE_SERVER_GATEWAY_REPLY_STREAM_H_
#define WR_ENGINE_SERVER_GATEWAY_REPLY_STREAM_H_

#include <cstddef>
#include <string>
#include <vector>

#include "engine/server/gateway/run.h"
#include "engine/txn/batch.h"

namespace wringer::gateway {

class ReplyStream {
 public:
  // `run` must outlive this object, and must not change.
  ReplyStream(const CommandRun* run, int protocol, const env::Clock* clock)
      : run_(run), protocol_(protocol), clock_(clock) {}

  // Takes the result of the next operation.
  void Add(txn::OpResult result) { results_.push_back(std::move(result)); }
  // Call if no operation was executed because MSETNX found an existing key.
  void MarkAllSkipped() { all_skipped_ = true; }

  // Appends the replies that are complete, and the known part of the next one.
  void Write(std::string* out);
  // True if a reply was started but not finished.
  bool mid_reply() const { return exec_array_open_ || item_array_open_; }
  // Appends the complete replies. Then appends the error `first` for the next
  // command, and the error `others` for each later command whose reply is not
  // already known. A transaction gets only `first`. Returns the number of
  // errors. REQUIRES: !mid_reply().
  std::size_t Fail(Slice first, Slice others, std::string* out);

 private:
  // Appends the reply for `item` to `*out`. False if results are missing.
  bool WriteItem(const CommandRun::Item& item, std::size_t* used,
                 std::string* out);

  const CommandRun* const run_;
  const int protocol_;
  const env::Clock* const clock_;
  std::vector<txn::OpResult> results_;  // not yet used in a reply
  std::size_t item_index_ = 0;          // index of the current item
  std::size_t written_elements_ = 0;    // written elements of the item's array
  bool item_array_open_ = false;        // the item's array header was written
  bool whole_arrays_only_ = false;      // start an array only if it is complete
  // The head of a transaction's array was written.
  bool exec_array_open_ = false;
  bool all_skipped_ = false;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_REPLY_STREAM_H_
