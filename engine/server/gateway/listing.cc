#include "engine/server/gateway/listing.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/client/batches.h"
#include "engine/server/gateway/glob.h"
#include "engine/server/gateway/run.h"
#include "engine/server/resp/writer.h"
#include "engine/shard/table.h"

namespace wringer::gateway {
namespace {

constexpr std::int64_t kMaxKeysPerStep = 10'000;
// Keys per step of KEYS. Small, so that other clients wait only for one step.
constexpr std::uint32_t kKeysPerStep = 250;
// SCAN answers after this many steps, even if none has found a key.
constexpr int kMaxEmptySteps = 100;

std::string ReadCursor(Slice text, Cursors* cursors, Listing* listing) {
  std::uint64_t cursor = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, cursor);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return "ERR invalid cursor";
  }
  if (cursor == 0) return {};
  const std::string* const next = cursors->Find(cursor);
  if (next == nullptr) {
    return "ERR unknown cursor: it has expired, or is from another node or "
           "from before a restart; start again with 0";
  }
  listing->start_key = *next;
  return {};
}

class ListingTask final : public ClusterTask {
 public:
  ListingTask(Gateway* gateway, const Caller& caller, Listing listing)
      : ClusterTask(gateway, caller), listing_(std::move(listing)) {
    const std::string prefix = PrefixOf(listing_.pattern);
    next_ = std::max(listing_.start_key, prefix);
    end_ = shard::RangeOfPrefix(prefix).end;
  }

  ~ListingTask() override { gateway_->keys_reply_bytes -= kept_; }

  void Read() {
    const txn::MultiRead read{.keys = {},
                              .begin = next_,
                              .end = end_,
                              .limit = listing_.keys_per_step};
    Submit(client::ReadOperation({}, read, caller_.read_level));
  }

 private:
  void OnOperationDone(client::Completion& completion) override {
    if (abandoned()) return Finish({});
    if (completion.op_outcome != client::OpOutcome::kOk)
      return FinishWithFailure(completion);
    const absl::StatusOr<txn::MultiReadResult> result =
        client::ReadResultOf(completion);
    WR_CHECK(result.ok());
    next_ = result->next_key;
    // A step that met only deleted and expired keys tells the client nothing.
    const bool empty = result->items.empty() && result->has_more;
    if (empty && ++empty_steps_ < kMaxEmptySteps) return Read();
    std::string keys;
    resp::Writer out(caller_.protocol, &keys);
    Glob glob(listing_.pattern);
    for (const txn::ReadItem& item : result->items) {
      const bool wanted = item.is_record ? listing_.includes_records
                                         : listing_.includes_strings;
      if (!wanted || !glob.Matches(item.key)) continue;
      out.Bulk(item.key);
      ++found_;
    }
    if (!listing_.lists_all_keys) {
      return ReplyToScan(
          result->has_more
              ? gateway_->cursors.Create(caller_.lane_hint, result->next_key)
              : 0,
          keys);
    }
    Keep(std::move(keys));
    const std::size_t most = gateway_->options.limits.keys_reply_bytes;
    if (gateway_->keys_reply_bytes > most) {
      return Refuse(absl::StrCat("ERR the keys need more than ", most >> 20,
                                 " MiB: use SCAN"));
    }
    if (result->has_more) return Read();
    std::string head;
    resp::Writer(caller_.protocol, &head).Array(found_);
    parts_.front().insert(0, head);
    Send();
  }

  void ReplyToScan(std::uint64_t cursor, const std::string& keys) {
    std::string reply;
    resp::Writer out(caller_.protocol, &reply);
    out.Array(2);
    out.Bulk(absl::StrCat(cursor));
    out.Array(found_);
    Finish(reply + keys);
  }

  // Buffers the keys: the reply starts with their count, known only at the end.
  void Keep(std::string keys) {
    if (keys.empty() && !parts_.empty()) return;
    kept_ += keys.size();
    gateway_->keys_reply_bytes += keys.size();
    parts_.push_back(std::move(keys));
  }

  // Sends the buffered parts until the client's output buffer is full.
  void Send() {
    for (;;) {
      const std::string part = std::move(parts_.front());
      parts_.pop_front();
      if (parts_.empty()) return Finish(part);
      if (!DeliverPartialReplies(part)) return;
    }
  }
  void OnResume() override { Send(); }

  const Listing listing_;
  std::string next_;  // the first key of the next step
  std::string end_;
  std::size_t found_ = 0;
  int empty_steps_ = 0;
  std::deque<std::string> parts_;  // of the reply to KEYS
  std::size_t kept_ = 0;           // our share of Gateway::keys_reply_bytes
};

}  // namespace

std::string ReadListing(const resp::Parser& arguments, Cursors* cursors,
                        Listing* listing) {
  if (absl::EqualsIgnoreCase(arguments[0], "KEYS")) {
    if (IsTooLong(arguments[1])) return kPatternTooLong;
    listing->lists_all_keys = true;
    listing->pattern = std::string(arguments[1]);
    listing->keys_per_step = kKeysPerStep;
    return {};
  }
  for (std::size_t i = 2; i < arguments.size(); i += 2) {
    if (i + 1 == arguments.size()) return "ERR syntax error";
    const std::string word = absl::AsciiStrToUpper(arguments[i]);
    if (word == "MATCH") {
      if (IsTooLong(arguments[i + 1])) return kPatternTooLong;
      listing->pattern = std::string(arguments[i + 1]);
    } else if (word == "TYPE") {
      listing->includes_strings =
          absl::EqualsIgnoreCase(arguments[i + 1], "string");
      listing->includes_records =
          absl::EqualsIgnoreCase(arguments[i + 1], "hash");
    } else if (word == "COUNT") {
      const std::optional<std::int64_t> count = ParseInteger(arguments[i + 1]);
      if (!count) return "ERR value is not an integer or out of range";
      if (*count < 1) return "ERR syntax error";
      listing->keys_per_step =
          std::uint32_t(std::min<std::int64_t>(*count, kMaxKeysPerStep));
    } else {
      return "ERR syntax error";
    }
  }
  return ReadCursor(arguments[1], cursors, listing);
}

Task* StartListing(Gateway* gateway, const Caller& caller, Listing listing) {
  auto* const task = new ListingTask(gateway, caller, std::move(listing));
  task->Read();
  return task;
}

}  // namespace wringer::gateway
