#include "engine/server/gateway/reply_stream.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "engine/server/gateway/request.h"
#include "engine/server/resp/writer.h"

namespace wringer::gateway {

using resp::CommandId;
using txn::OpResult;

void ReplyStream::Write(std::string* out) {
  if (run_->transaction && !exec_array_open_) {
    resp::Writer(protocol_, out).Array(run_->items.size());
    exec_array_open_ = true;
  }
  std::size_t used = 0;
  while (item_index_ < run_->items.size() &&
         WriteItem(run_->items[item_index_], &used, out)) {
    ++item_index_;
  }
  results_.erase(results_.begin(),
                 results_.begin() + static_cast<std::ptrdiff_t>(used));
}

bool ReplyStream::WriteItem(const CommandRun::Item& item, std::size_t* used,
                            std::string* out) {
  const std::size_t left = results_.size() - *used;
  if (item.put_count > 0) {
    if (left < item.put_count) return false;
    for (std::size_t i = 0; i < item.put_count; ++i) *out += "+OK\r\n";
    *used += item.put_count;
    return true;
  }
  if (item.request.command == nullptr) {
    *out += item.reply;
    return true;
  }
  resp::Writer writer(item.protocol, out);
  const std::size_t count = all_skipped_ ? 0 : item.request.ops.size();
  if (item.request.command->id == CommandId::kMget &&
      (left >= count || !whole_arrays_only_)) {
    if (!std::exchange(item_array_open_, true)) writer.Array(count);
    for (; written_elements_ < count && *used < results_.size();
         ++written_elements_) {
      WriteValue(results_[(*used)++], writer);
    }
    if (written_elements_ < count) return false;
    written_elements_ = 0;
    item_array_open_ = false;
    return true;
  }
  if (left < count) {
    // Free the values: EXISTS only needs to know which keys exist.
    for (std::size_t i = *used; i < results_.size(); ++i) {
      std::string().swap(results_[i].value);
    }
    return false;
  }
  WriteReply(item.request,
             absl::Span<const OpResult>(results_).subspan(*used, count),
             *clock_, writer);
  *used += count;
  return true;
}

std::size_t ReplyStream::Fail(Slice first, Slice others, std::string* out) {
  whole_arrays_only_ = true;
  if (!run_->transaction) Write(out);
  std::size_t errors = 0;
  for (; item_index_ < run_->items.size(); ++item_index_) {
    const CommandRun::Item& item = run_->items[item_index_];
    const bool known = item.request.command == nullptr && item.put_count == 0;
    if (known && !run_->transaction) {
      *out += item.reply;
      continue;
    }
    for (std::size_t i = 0; i < std::max<std::size_t>(1, item.put_count); ++i) {
      resp::Writer(protocol_, out).Error(errors++ == 0 ? first : others);
    }
    if (run_->transaction) break;  // one error is the reply to all commands
  }
  return errors;
}

}  // namespace wringer::gateway
