#include "engine/txn/batch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/hash.h"
#include "engine/base/planted.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"
#include "engine/txn/decimal.h"
#include "engine/txn/record.h"

namespace wringer::txn {
namespace {

class Execution {
 public:
  using Read = absl::FunctionRef<absl::StatusOr<Version>(Slice)>;

  Execution(Read read, std::int64_t now) : read_(read), now_(now) {}

  absl::StatusOr<bool> Holds(const Expect& expect) {
    if (expect.kind == Expect::Kind::kNoWriter) return true;
    WR_ASSIGN_OR_RETURN(const Held* held, Find(expect.key));
    switch (expect.kind) {
      case Expect::Kind::kTag:
        return held->now.tag == expect.tag;
      case Expect::Kind::kAbsent:
        return !held->now.value.has_value();
      case Expect::Kind::kPresent:
        return held->now.value.has_value();
      case Expect::Kind::kNoWriter:
        break;
    }
    return false;
  }

  absl::StatusOr<OpResult> ExecuteOp(const Op& op) {
    if (op.is_blind_write) {
      Set(&keys_[op.key], op, op.value, op.is_record);
      return OpResult();
    }
    WR_ASSIGN_OR_RETURN(Held* const held, Seen(op));
    OpResult result;
    result.found = held->now.value.has_value();
    result.tag = held->now.tag;
    result.is_record = result.found && held->now.is_record;
    if (result.found && !Fits(op, held->now.is_record)) {
      result.status = OpResult::Status::kWrongType;
      return result;
    }
    if (op.returns_old || op.kind == Op::Kind::kGet) Get(held, &result);
    if (result.status != OpResult::Status::kDone || !Holds(op.when, *held)) {
      return result;
    }
    if (op.has_match_condition()) {
      if (!Matches(op.match, held->now.value)) return result;
      result.number = 1;
    }
    Perform(op, held, &result);
    return result;
  }

  // Call after each expectation and operation. Counts the bytes of the key's
  // value. Drops an unchanged value from memory if the values read so far
  // exceed kMaxWrittenBytes.
  void Account(const std::string& key) {
    const auto it = keys_.find(key);
    if (it == keys_.end()) return;
    Held& held = it->second;
    const std::size_t size = held.size();
    if (held.fields && !held.stays_decoded) {
      const std::size_t fields = held.fields->size();
      held.stays_decoded =
          size >= kLongField * fields || (decoded_ += fields) <= kMaxDecoded;
      if (!held.stays_decoded) {
        work_ += size + kWorkPerField * fields;
        held.Encoded();
      }
    }
    if (held.changed) {
      written_ = written_ - std::exchange(held.written, size) + size;
    } else if (!held.kept) {
      held.kept = kept_ + size <= kMaxWrittenBytes;
      if (held.kept) {
        kept_ += size;
      } else {
        work_ += size;
        keys_.erase(it);
      }
    }
  }

  bool IsTooLarge(Format format) const {
    return (format >= 3 && written_ > kMaxWrittenBytes) ||
           (format >= 4 && over_limit_) ||
           (format >= 5 && work_ > kMaxBatchWorkBytes);
  }

  void Write(absl::FunctionRef<void(Slice, const Version&)> write) {
    for (auto& [key, held] : keys_) {
      if (held.changed) write(key, held.Encoded());
    }
  }

 private:
  // At most this many short fields stay decoded, because they take up to 20
  // times the memory of their bytes.
  static constexpr std::size_t kMaxDecoded = 256'000;
  static constexpr std::size_t kLongField = 64;  // bytes, on average
  // Costs that count towards kMaxBatchWorkBytes: decoding and encoding one
  // field, and parsing one byte of a number.
  static constexpr std::size_t kWorkPerField = 512;
  static constexpr std::size_t kWorkPerDigit = 8;

  struct Held {
    Version now;
    bool changed = false;
    bool kept = false;        // counted in `kept_`
    std::size_t written = 0;  // its share of `written_`
    // A record (a value with fields, see record.h) may stay decoded, because a
    // batch may change it thousands of times. While `fields` is set,
    // `now.value` may be out of date.
    std::optional<Fields> fields{};
    std::size_t record_bytes = 0;  // the encoded size of `fields`
    bool stays_decoded = false;

    std::size_t size() const {
      if (fields) return record_bytes;
      return now.value ? now.value->size() : 0;
    }
    const Version& Encoded() {
      if (fields && changed && now.value) now.value = EncodeRecord(*fields);
      fields.reset();
      return now;
    }
  };
  // New values by field name; nullopt drops the field.
  using FieldChanges = std::map<Slice, std::optional<Slice>>;

  static bool Holds(Op::When when, const Held& held) {
    return when == Op::When::kAlways ||
           held.now.value.has_value() == (when == Op::When::kPresent);
  }

  bool Matches(const Op::Match& match, const std::optional<std::string>& old) {
    using Kind = Op::Match::Kind;
    const bool by_digest = match.kind >= Kind::kDigestEqual;
    if (old && by_digest) work_ += old->size();
    const bool equal = old && (by_digest ? DigestOf(*old) == match.value
                                         : *old == match.value);
    return equal ==
           (match.kind == Kind::kEqual || match.kind == Kind::kDigestEqual);
  }

  // Executes an operation whose conditions hold.
  void Perform(const Op& op, Held* held, OpResult* result) {
    switch (op.kind) {
      case Op::Kind::kGet:
        break;
      case Op::Kind::kLength:
        result->number = std::int64_t(held->size());
        break;
      case Op::Kind::kPut:
        Set(held, op, op.value, op.is_record);
        break;
      case Op::Kind::kDelete:
        Set(held, op, std::nullopt);
        break;
      case Op::Kind::kAdd:
        Add(held, op, result);
        break;
      case Op::Kind::kAppend:
        WriteAt(held->size(), held, op, result);
        break;
      case Op::Kind::kSetFields:
      case Op::Kind::kSetNewFields:
        SetFields(held, op, result);
        break;
      case Op::Kind::kDropFields:
        DropFields(held, op, result);
        break;
      case Op::Kind::kAddField:
        AddField(held, op, result);
        break;
      case Op::Kind::kGetExpiry:
        result->number = held->now.expires_at_ms;
        break;
      case Op::Kind::kExpire:
        if (result->found) Expire(held, op, result);
        break;
      case Op::Kind::kPutWithExpiry:
        Change(held, op, op.value);
        if (op.expiry.time != 0 || op.expiry.from_now) SetExpiry(held, op);
        break;
      case Op::Kind::kPutPart:
        PutPart(held, op, result);
        break;
      case Op::Kind::kAddDecimal:
        AddDecimal(held, op, result);
        break;
    }
  }

  // Whether `op` makes sense on a value of this type.
  static bool Fits(const Op& op, bool is_record) {
    if (op.has_match_condition() && is_record) return false;
    switch (op.kind) {
      case Op::Kind::kGet:
      case Op::Kind::kLength:
      case Op::Kind::kGetExpiry:
        return true;
      case Op::Kind::kPut:
      case Op::Kind::kPutWithExpiry:
      case Op::Kind::kExpire:
      case Op::Kind::kDelete:
        return !op.returns_old || !is_record;
      case Op::Kind::kAdd:
      case Op::Kind::kAppend:
      case Op::Kind::kPutPart:
      case Op::Kind::kAddDecimal:
        return !is_record;
      case Op::Kind::kSetFields:
      case Op::Kind::kSetNewFields:
      case Op::Kind::kDropFields:
      case Op::Kind::kAddField:
        return is_record;
    }
    return false;
  }

  // Returns the state of the key after the earlier operations of the batch.
  absl::StatusOr<Held*> Seen(const Op& op) {
    const bool early =
        op.kind == Op::Kind::kGet && WR_PLANTED(kTxnReadsBeforeItself);
    if (!early) return Find(op.key);
    WR_ASSIGN_OR_RETURN(stored_.now, read_(op.key));
    return &stored_;
  }

  absl::StatusOr<Held*> Find(const std::string& key) {
    const auto it = keys_.find(key);
    if (it != keys_.end()) return &it->second;
    WR_ASSIGN_OR_RETURN(Version version, read_(key));
    return &keys_.emplace(key, Held{std::move(version), false}).first->second;
  }

  void Get(Held* held, OpResult* result) {
    if (result->found) Return(*held->Encoded().value, result);
  }

  // Returns false if the response of the batch has no room for `value`.
  bool Return(const std::string& value, OpResult* result) {
    if (returned_ + value.size() > kMaxReturnedBytes) {
      result->status = OpResult::Status::kTooLong;
      over_limit_ = true;
      return false;
    }
    returned_ += value.size();
    result->value = value;
    return true;
  }

  static void Set(Held* held, const Op& op, std::optional<std::string> value,
                  bool is_record = false) {
    held->now = {
        .tag = op.op, .value = std::move(value), .is_record = is_record};
    held->fields.reset();
    held->changed = true;
  }

  // Like Set, but keeps the expiry time of the old value.
  static void Change(Held* held, const Op& op, std::string value,
                     bool is_record = false) {
    const std::int64_t expires = held->now.value ? held->now.expires_at_ms : 0;
    Set(held, op, std::move(value), is_record);
    held->now.expires_at_ms = expires;
  }

  std::int64_t TimeOf(const Op::Expiry& end) const {
    std::int64_t time = end.time;
    if (end.from_now && __builtin_add_overflow(time, now_, &time)) {
      return std::numeric_limits<std::int64_t>::max();
    }
    return time;
  }

  // Sets the expiry time, or deletes the value if that time has passed.
  void SetExpiry(Held* held, const Op& op) const {
    const std::int64_t end = TimeOf(op.expiry);
    if (end <= now_) return Set(held, op, std::nullopt);
    held->now.tag = op.op;
    held->now.expires_at_ms = end;
    held->changed = true;
  }

  void Expire(Held* held, const Op& op, OpResult* result) const {
    const Op::Expiry& end = op.expiry;
    const std::int64_t before = held->now.expires_at_ms;
    const bool has = before != 0;
    if ((end.if_no_expiry && has) || (end.if_has_expiry && !has) ||
        (end.if_later && (!has || TimeOf(end) <= before)) ||
        (end.if_earlier && has && TimeOf(end) >= before)) {
      return;
    }
    const bool drops = end.time == 0 && !end.from_now;
    if (drops && !has) return;
    result->number = 1;
    if (!drops) return SetExpiry(held, op);
    held->now.tag = op.op;
    held->now.expires_at_ms = 0;
    held->changed = true;
  }

  // Returns the fields of the key's record; none if the key has no value.
  static Fields& FieldsOf(Held* held) {
    if (held->fields) return *held->fields;
    held->record_bytes = 0;
    held->fields = DecodeRecord(held->now.value ? *held->now.value : Slice());
    for (const auto& [name, value] : *held->fields) {
      held->record_bytes += FieldBytes(name, value);
    }
    return *held->fields;
  }

  // Makes all changes, or none if the record would get too large. Deletes the
  // key if no field is left.
  static void ChangeFields(Held* held, const Op& op,
                           const FieldChanges& changes, OpResult* result) {
    Fields& fields = FieldsOf(held);
    std::size_t count = fields.size();
    std::size_t bytes = held->record_bytes;
    for (const auto& [name, value] : changes) {
      if (const auto old = fields.find(name); old != fields.end()) {
        --count;
        bytes -= FieldBytes(name, old->second);
      }
      if (!value) continue;
      ++count;
      bytes += FieldBytes(name, *value);
    }
    if (count == 0) return Set(held, op, std::nullopt);
    if (count > kMaxFields || bytes > kMaxValueBytes) {
      result->status = OpResult::Status::kTooLong;
      result->number = 0;
      return;
    }
    Fields changed = std::move(fields);
    for (const auto& [name, value] : changes) {
      if (value) changed[std::string(name)] = std::string(*value);
      if (!value) changed.erase(std::string(name));
    }
    Change(held, op, std::string(), /*is_record=*/true);
    held->fields = std::move(changed);
    held->record_bytes = bytes;
  }

  static void SetFields(Held* held, const Op& op, OpResult* result) {
    const Fields& fields = FieldsOf(held);
    const bool only_new = op.kind == Op::Kind::kSetNewFields;
    FieldChanges changes;
    for (const Field& field : op.fields) {
      const bool added =
          !fields.contains(field.name) && !changes.contains(field.name);
      if (added || !only_new) changes[field.name] = field.value;
      result->number += added ? 1 : 0;
    }
    if (changes.empty() && (only_new || fields.empty())) return;
    ChangeFields(held, op, changes, result);
  }

  static void DropFields(Held* held, const Op& op, OpResult* result) {
    const Fields& fields = FieldsOf(held);
    FieldChanges changes;
    for (const Field& field : op.fields) {
      if (fields.contains(field.name)) changes[field.name] = std::nullopt;
    }
    result->number = std::int64_t(changes.size());
    if (!changes.empty()) ChangeFields(held, op, changes, result);
  }

  static void AddField(Held* held, const Op& op, OpResult* result) {
    const Fields& fields = FieldsOf(held);
    const std::string& name = op.fields.front().name;
    const auto old = fields.find(name);
    if (!Sum(old == fields.end() ? nullptr : &old->second, op.number, result)) {
      return;
    }
    const std::string sum = absl::StrCat(result->number);
    ChangeFields(held, op, {{name, sum}}, result);
  }

  // Adds `number` to the number in `before`; null counts as 0. Returns false,
  // with the reason in `*result`, if `before` is not a number or the sum
  // overflows.
  static bool Sum(const std::string* before, std::int64_t number,
                  OpResult* result) {
    const std::optional<std::int64_t> held =
        before == nullptr ? 0 : ParseInteger(*before);
    if (!held) {
      result->status = OpResult::Status::kNotANumber;
      return false;
    }
    if (__builtin_add_overflow(*held, number, &result->number)) {
      result->status = OpResult::Status::kOverflow;
      result->number = 0;
      return false;
    }
    return true;
  }

  static void Add(Held* held, const Op& op, OpResult* result) {
    const std::string* const before =
        result->found ? &*held->now.value : nullptr;
    if (!Sum(before, op.number, result)) return;
    Change(held, op, absl::StrCat(result->number));
  }

  // Writes `op.value` at offset `at`, without copying the rest of the value.
  void WriteAt(std::size_t at, Held* held, const Op& op, OpResult* result) {
    if (at > kMaxValueBytes || at + op.value.size() > kMaxValueBytes) {
      result->status = OpResult::Status::kTooLong;
      return;
    }
    std::string value = std::move(held->now.value).value_or(std::string());
    if (at > value.size()) work_ += at - value.size();
    value.resize(std::max(value.size(), at + op.value.size()));
    value.replace(at, op.value.size(), op.value);
    result->number = static_cast<std::int64_t>(value.size());
    Change(held, op, std::move(value));
  }

  void PutPart(Held* held, const Op& op, OpResult* result) {
    if (op.value.empty()) {
      result->number = std::int64_t(held->size());
    } else {
      WriteAt(static_cast<std::size_t>(op.number), held, op, result);
    }
  }

  void AddDecimal(Held* held, const Op& op, OpResult* result) {
    work_ += kWorkPerDigit * held->size();
    const std::optional<std::string> sum =
        SumOfDecimals(result->found ? Slice(*held->now.value) : "0", op.value);
    if (!sum) {
      result->status = OpResult::Status::kNotANumber;
    } else if (Return(*sum, result)) {
      Change(held, op, *sum);
    }
  }

  const Read read_;
  const std::int64_t now_;
  StringMap<Held> keys_;
  Held stored_;  // only for the mutant in Seen
  std::size_t returned_ = 0;
  std::size_t decoded_ = 0;  // short fields that were decoded
  bool over_limit_ = false;  // a value did not fit into the response
  std::size_t written_ = 0;  // bytes of the changed values
  std::size_t kept_ = 0;     // bytes of the values that were read and kept
  std::size_t work_ = 0;     // see kMaxBatchWorkBytes
};

BatchResult TooLargeResult() {
  return {.failed_expect_index = {}, .results = {}, .too_large = true};
}

bool WritesKey(const Batch& batch, Slice key) {
  return std::any_of(batch.ops.begin(), batch.ops.end(), [&](const Op& op) {
    return op.key == key && op.kind != Op::Kind::kGet;
  });
}

}  // namespace

std::string DigestOf(Slice value) {
  return absl::StrCat(absl::Hex(Hash64(value), absl::kZeroPad16));
}

absl::StatusOr<BatchResult> Execute(
    const Batch& batch, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
    absl::FunctionRef<void(Slice key, const Version&)> write) {
  Execution execution(read, batch.now);
  BatchResult result;
  for (std::size_t i = 0; i < batch.expects.size(); ++i) {
    WR_ASSIGN_OR_RETURN(const bool holds, execution.Holds(batch.expects[i]));
    execution.Account(batch.expects[i].key);
    if (execution.IsTooLarge(batch.format)) return TooLargeResult();
    const bool unseen = WR_PLANTED(kTxnChecksOnlyWrites) &&
                        !WritesKey(batch, batch.expects[i].key);
    if (holds || unseen) continue;
    result.failed_expect_index = i;
    return result;
  }
  for (const Op& op : batch.ops) {
    WR_ASSIGN_OR_RETURN(OpResult done, execution.ExecuteOp(op));
    result.results.push_back(std::move(done));
    execution.Account(op.key);
    if (execution.IsTooLarge(batch.format)) return TooLargeResult();
  }
  execution.Write(write);
  return result;
}

}  // namespace wringer::txn
