#include "sim/systems/kv/workload/op_source.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/query/page.h"
#include "engine/txn/record.h"
#include "sim/systems/kv/workload/edge_cases.h"

namespace wringer::sim {
namespace {

constexpr std::array<Slice, 4> kColors = {"blue", "green", "red", "yellow"};

// OpSource::Make draws kind, key and value size before the value's letters.
constexpr int kDrawsBeforeLetters = 3;

// Turns the lowest forty bits into eight characters of a-z and 2-7, five bits
// each, the lowest bits first. Computes all eight bytes at once.
std::uint64_t EncodeEightLetters(std::uint64_t bits) {
  static_assert(std::endian::native == std::endian::little);
  constexpr std::uint64_t kEach = 0x0101010101010101;
  std::uint64_t x = (bits & 0xfffff) | ((bits & 0xfffff00000) << 12);
  x = (x & 0x000003ff000003ff) | ((x & 0x000ffc00000ffc00) << 6);
  x = (x & 0x001f001f001f001f) | ((x & 0x03e003e003e003e0) << 3);
  const std::uint64_t is_digit = ((x + kEach * (128 - 26)) >> 7) & kEach;
  return x + kEach * 'a' - is_digit * ('a' + 26 - '2');
}

std::string MakeRandomValue(OpId id, std::size_t size, RandomDraw* draw) {
  // A value is never shorter than the id that makes it unique.
  std::string value = absl::StrCat("v", id.value(), ":");
  std::size_t at = value.size();
  if (at >= size) return value;
  // Random letters, so that values do not compress well: twelve from each draw.
  // Each step writes 16, and the next step overwrites the last four.
  value.resize(size + 16);
  for (char* const out = value.data(); at < size; at += 12) {
    const std::uint64_t bits = draw->Next();
    const std::uint64_t first = EncodeEightLetters(bits);
    const std::uint64_t second = EncodeEightLetters(bits >> 40);
    std::memcpy(out + at, &first, 8);
    std::memcpy(out + at + 8, &second, 8);
  }
  value.resize(size);
  return value;
}

}  // namespace

OpSource::OpSource(const WorkloadSpec& spec, std::uint64_t seed, Nanos horizon,
                   shard::Placement placement)
    : spec_(spec),
      seed_(seed),
      placement_(placement),
      transactions_(spec_, seed),
      keys_(spec.keys),
      weight_total_(spec.mix.get + spec.mix.put + spec.mix.del + spec.mix.cas +
                    spec.mix.scan + spec.mix.merge + spec.mix.transfer +
                    spec.mix.multi + spec.mix.pair + spec.mix.lock),
      curve_(&spec_, horizon),
      last_seen_tags_(static_cast<std::size_t>(spec.keys.count)),
      schedule_(std::size_t{spec.clients} + 1) {
  WR_CHECK(spec.clients > 0);
  if (spec.script.empty()) return;
  scripts_.resize(std::size_t{spec.clients} + 1);
  for (const ScriptedOp& op : spec.script) {
    WR_CHECK(op.client <= spec.clients);
    scripts_[op.client].push_back(op);
    has_transactions_ |= IsTransaction(op.kind);
  }
  for (std::vector<ScriptedOp>& ops : scripts_) {
    absl::c_stable_sort(ops, [](const ScriptedOp& a, const ScriptedOp& b) {
      return a.at < b.at;
    });
  }
}

bool OpSource::HasOperation(std::uint32_t client, std::uint64_t ordinal) const {
  return scripts_.empty() || ordinal < scripts_[client].size();
}

ScriptKind OpSource::DrawKind(RandomDraw* draw) const {
  if (weight_total_ == 0) return ScriptKind::kGet;
  const MixSpec& mix = spec_.mix;
  const std::pair<std::uint32_t, ScriptKind> weights[] = {
      {mix.get, ScriptKind::kGet},           {mix.put, ScriptKind::kPut},
      {mix.del, ScriptKind::kDelete},        {mix.cas, ScriptKind::kCas},
      {mix.scan, ScriptKind::kScan},         {mix.merge, ScriptKind::kMerge},
      {mix.transfer, ScriptKind::kTransfer}, {mix.multi, ScriptKind::kMulti},
      {mix.pair, ScriptKind::kPair},         {mix.lock, ScriptKind::kLock}};
  std::uint64_t point = draw->Below(weight_total_);
  for (const auto& [weight, kind] : weights) {
    if (point < weight) return kind;
    point -= weight;
  }
  return ScriptKind::kGet;
}

namespace {

wire::OpKind OpKindOf(ScriptKind kind) {
  switch (kind) {
    case ScriptKind::kGet:
      return wire::OpKind::kGet;
    case ScriptKind::kPut:
    case ScriptKind::kMerge:
      return wire::OpKind::kPut;
    case ScriptKind::kDelete:
      return wire::OpKind::kDelete;
    case ScriptKind::kCas:
      return wire::OpKind::kCas;
    case ScriptKind::kScan:
      return wire::OpKind::kQuery;
    case ScriptKind::kTransfer:
    case ScriptKind::kMulti:
    case ScriptKind::kPair:
    case ScriptKind::kLock:
      break;
  }
  return wire::OpKind::kTxn;
}

}  // namespace

std::string OpSource::KeyName(std::uint64_t number) const {
  return NameOfKey(spec_, placement_, number);
}

void OpSource::DrawValue(PlannedOp* op, RandomDraw* draw) const {
  const auto size = static_cast<std::size_t>(
      draw->Between(static_cast<std::int64_t>(spec_.values.low),
                    static_cast<std::int64_t>(spec_.values.high)));
  FillValue(LargeValueSize(spec_, seed_, op->id).value_or(size), op, draw);
}

void OpSource::FillValue(std::size_t size, PlannedOp* op,
                         RandomDraw* draw) const {
  op->value_size = size;
  op->is_record = spec_.records && op->kind == wire::OpKind::kPut;
  op->value = op->is_record ? FillRecord(op->id, size, draw)
                            : FillValue(op->id, size, draw);
}

std::string OpSource::FillRecord(OpId id, std::size_t size,
                                 RandomDraw* draw) const {
  const std::uint64_t bits = draw->Next();
  const txn::Fields fields = {
      {"color", std::string(kColors[bits % kColors.size()])},
      {"id", absl::StrCat("v", id.value())},
      {"n", absl::StrCat((bits >> 32) % 100)},
      {"text", FillValue(id, size, draw)}};
  return txn::EncodeRecord(fields);
}

// Derives the kind and sizes of a scan from its id, so that scripts need not
// contain them.
void OpSource::ConfigureScan(PlannedOp* op) const {
  const std::uint64_t bits = Mix64(op->id.value());
  op->row_limit = 1 + std::uint32_t(bits % 64);
  // Small pages test the paging, but each costs a round trip.
  const std::uint64_t scale = std::max<std::uint64_t>(1, keys_.count() / 100);
  op->keys_per_page = std::uint32_t(std::min<std::uint64_t>(
      (2 + (bits >> 32) % 15) * scale, query::kMaxExamined));
  const bool by_color = spec_.index_at > 0 && (bits >> 40) % 2 == 0;
  if (by_color) op->color = std::string(kColors[(bits >> 48) % kColors.size()]);
  const std::uint64_t kind = (bits >> 56) % 8;
  op->descending = kind < 2;
  // If there are transactions, only count the keys of one color. Otherwise the
  // count would include the keys of transactions, whose versions the check of
  // scans does not know.
  op->is_count_query = kind == 2 && (by_color || !has_transactions_);
}

void OpSource::ConfigureMerge(PlannedOp* op) {
  op->merge = PlanMerge(op->id);
  op->key = op->merge->key;
  op->value = absl::StrCat(op->merge->removes ? "-" : "+", op->merge->element);
}

std::string OpSource::FillValue(OpId id, std::size_t size,
                                RandomDraw* draw) const {
  std::string value = MakeRandomValue(id, size, draw);
  ApplyValueEdgeCases(spec_, id, &value);
  return value;
}

// The random source for the letters of a value. If script_of is set, it gives
// the same letters as the operation with this id had in the original run.
RandomDraw OpSource::ValueDrawOf(const ScriptedOp& scripted) const {
  if (spec_.script_of == 0) {
    return {RandomKey(seed_, PurposeId("workload.script")), scripted.id};
  }
  // This reverses IdOf.
  const std::uint64_t client = (scripted.id - 1) % spec_.script_of + 1;
  const std::uint64_t ordinal = (scripted.id - 1) / spec_.script_of;
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.op"), client), ordinal);
  for (int i = 0; i < kDrawsBeforeLetters; ++i) draw.Next();
  return draw;
}

PlannedOp OpSource::MakeScripted(const ScriptedOp& scripted) const {
  PlannedOp op;
  op.id = OpId(scripted.id);
  op.key_number = scripted.key;
  op.key = KeyName(scripted.key);
  op.kind = OpKindOf(scripted.kind);
  if (op.kind == wire::OpKind::kTxn) {
    op.txn = transactions_.Make(scripted.kind, op.id);
  }
  if (op.kind == wire::OpKind::kQuery) ConfigureScan(&op);
  if (scripted.kind == ScriptKind::kMerge) {
    ConfigureMerge(&op);
    return op;
  }
  if (op.kind == wire::OpKind::kCas)
    op.expected_tag = last_seen_tags_[op.key_number];
  if (op.kind != wire::OpKind::kPut && op.kind != wire::OpKind::kCas) return op;
  RandomDraw draw = ValueDrawOf(scripted);
  FillValue(static_cast<std::size_t>(scripted.value), &op, &draw);
  return op;
}

PlannedOp OpSource::Make(std::uint32_t client, std::uint64_t ordinal,
                         bool after_load) const {
  if (!scripts_.empty()) {
    WR_CHECK(HasOperation(client, ordinal));
    return MakeScripted(scripts_[client][ordinal]);
  }
  after_load &= fair_load_pause_ == 0;
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.op"), client), ordinal);
  PlannedOp op;
  op.id = IdOf(client, ordinal);
  const ScriptKind kind = DrawKind(&draw);
  op.kind = OpKindOf(kind);
  if (op.kind == wire::OpKind::kTxn) {
    op.txn = transactions_.Make(kind, op.id, after_load);
  }
  op.key_number = keys_.Pick(op.id.value() - 1, &draw);
  if (after_load && op.kind != wire::OpKind::kGet &&
      op.kind != wire::OpKind::kQuery) {
    op.key_number -= op.key_number % 2;
  }
  op.key = KeyName(op.key_number);
  if (kind == ScriptKind::kMerge) {
    ConfigureMerge(&op);
  } else if (op.kind == wire::OpKind::kPut || op.kind == wire::OpKind::kCas) {
    DrawValue(&op, &draw);
  }
  if (op.kind == wire::OpKind::kCas) {
    op.expected_tag = last_seen_tags_[op.key_number];
  }
  if (op.kind == wire::OpKind::kQuery) ConfigureScan(&op);
  return op;
}

PlannedOp OpSource::MakePut(std::uint64_t key_number, OpId id) const {
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.preload")), key_number);
  PlannedOp op;
  op.id = id;
  op.kind = wire::OpKind::kPut;
  op.key_number = key_number;
  op.key = KeyName(key_number);
  DrawValue(&op, &draw);
  return op;
}

PlannedOp OpSource::MakeGet(std::uint64_t key_number, OpId id) const {
  PlannedOp op;
  op.id = id;
  op.key_number = key_number;
  op.key = KeyName(key_number);
  return op;
}

std::optional<PlannedOp> OpSource::MakeAudit(OpId id) const {
  const bool scripted = absl::c_any_of(spec_.script, [](const auto& op) {
    return op.kind == ScriptKind::kTransfer;
  });
  if (spec_.mix.transfer == 0 && !scripted) return std::nullopt;
  PlannedOp op;
  op.id = id;
  op.kind = wire::OpKind::kTxn;
  op.txn = transactions_.MakeAudit();
  return op;
}

Nanos OpSource::PauseBefore(std::uint32_t client, std::uint64_t ordinal,
                            Nanos elapsed) const {
  if (!scripts_.empty()) {
    WR_CHECK(HasOperation(client, ordinal));
    return std::max<Nanos>(0, scripts_[client][ordinal].at - elapsed);
  }
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.pause"), client),
                  ordinal);
  if (fair_load_pause_ > 0)
    return draw.Between(fair_load_pause_ / 2, 3 * fair_load_pause_ / 2);
  const PaceSpec& pace = spec_.pace;
  if (pace.kind == PaceSpec::Kind::kClosed) {
    return curve_.ScalePause(
        elapsed, draw.Between(pace.think_time.low, pace.think_time.high));
  }
  WR_CHECK(pace.per_second > 0);
  const unsigned __int128 mean = static_cast<unsigned __int128>(spec_.clients) *
                                 std::uint64_t{kSecond} / pace.per_second;
  return curve_.ScalePause(elapsed, draw.Exponential(static_cast<Nanos>(mean)));
}

bool OpSource::IsPipelinedWithPrevious(std::uint32_t client,
                                       std::uint64_t ordinal) const {
  WR_CHECK(ordinal > 0);
  if (!scripts_.empty()) {
    const std::vector<ScriptedOp>& script = scripts_[client];
    return script[ordinal].at == script[ordinal - 1].at;
  }
  constexpr std::uint32_t kJoins = 700'000;  // ppm
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.join"), client),
                  ordinal);
  return draw.Chance(kJoins);
}

void OpSource::RecordSeenVersion(std::uint64_t key_number, OpId tag) {
  last_seen_tags_[key_number] = tag;
}

}  // namespace wringer::sim
