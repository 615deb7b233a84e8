#include "engine/replication/dotted.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::replication {
namespace {

enum class Kind : std::uint8_t { kRegister = 0, kCounter = 1, kSet = 2 };

struct Part {
  Version dot;
  std::uint64_t place = 0;  // index among the parts of the same write
  Kind kind = Kind::kRegister;
  bool tombstone = false;
  // kCounter: a number. kSet: an element.
  std::string value;

  auto name() const { return std::tie(dot, place); }
};

bool PartIdLess(const Part& x, const Part& y) { return x.name() < y.name(); }

struct Dots {
  std::map<NodeId, std::uint64_t> seen;  // newest time, by node
  std::vector<Part> parts;               // ascending by name()

  bool HasSeen(const Version& dot) const {
    const auto at = seen.find(dot.node);
    return at != seen.end() && at->second >= dot.time;
  }
  // REQUIRES: this copy lacks the part.
  bool HasRemoved(const Part& part) const {
    return HasSeen(part.dot) &&
           !(part.kind == Kind::kSet && WR_PLANTED(kDotsReviveElements));
  }
  // REQUIRES: the parts are sorted.
  bool Has(const Part& part) const {
    return std::binary_search(parts.begin(), parts.end(), part, PartIdLess);
  }
  void Sort() { std::sort(parts.begin(), parts.end(), PartIdLess); }
};

// True if the only part is an ordinary value (kRegister) with this `version`.
// Such a part is not encoded, because the fields of VersionedValue describe it.
bool IsSingleRegister(const Version& version, const Dots& dots) {
  return dots.parts.size() == 1 && dots.parts[0].dot == version &&
         dots.parts[0].kind == Kind::kRegister;
}

std::string Encode(const Version& version, const Dots& dots) {
  const bool plain = IsSingleRegister(version, dots);
  std::string bytes;
  Writer w(&bytes);
  w.Varint(dots.seen.size());
  for (const auto& [node, time] : dots.seen) {
    w.Id(node);
    w.Varint(time);
  }
  w.Bool(plain);
  for (const Part& part : dots.parts) {
    if (plain) break;
    w.Varint(part.dot.time);
    w.Id(part.dot.node);
    w.Id(part.dot.op);
    w.Varint(part.place);
    w.U8(static_cast<std::uint8_t>(part.kind));
    w.Bool(part.tombstone);
    w.Bytes(part.value);
  }
  w.Flush();
  return bytes;
}

// Corrupt bytes cannot get here: disks and messages have checksums.
Dots Decode(const VersionedValue& value) {
  Dots dots;
  Reader r(value.dots);
  for (std::size_t n = value.dots.empty() ? 0 : r.Count(2); n > 0; --n) {
    const NodeId node = r.ReadId<NodeId>();
    dots.seen[node] = r.Varint();
  }
  const bool plain = value.dots.empty() || r.Bool();
  while (!plain && r.ok() && !r.done()) {
    Part& part = dots.parts.emplace_back();
    part.dot.time = r.Varint();
    part.dot.node = r.ReadId<NodeId>();
    part.dot.op = r.ReadId<OpId>();
    part.place = r.Varint();
    part.kind = static_cast<Kind>(r.U8());
    part.tombstone = r.Bool();
    part.value = std::string(r.Bytes());
  }
  if (!plain) return dots;
  // No parts are encoded (see dotted.h), so build the only part from the fields
  // of `value`.
  std::uint64_t& seen = dots.seen[value.version.node];
  seen = std::max(seen, value.version.time);
  dots.parts = {
      {value.version, 0, Kind::kRegister, value.tombstone, value.value}};
  return dots;
}

// Returns an unsigned number, so that sums wrap around.
std::uint64_t ParseCounter(const std::string& text) {
  std::int64_t value = 0;
  return absl::SimpleAtoi(text, &value) ? static_cast<std::uint64_t>(value) : 0;
}
std::string FormatCounter(std::uint64_t number) {
  return absl::StrCat(static_cast<std::int64_t>(number));
}

// True only for text in the exact form that FormatSet() produces. Other text in
// braces, such as most JSON, would be changed if it were stored as a set.
bool IsSet(absl::string_view value) {
  if (!absl::ConsumePrefix(&value, "{") || !absl::ConsumeSuffix(&value, "}")) {
    return false;
  }
  if (value.empty()) return true;
  absl::string_view before;
  for (const absl::string_view element : absl::StrSplit(value, ',')) {
    if (element <= before) return false;
    before = element;
  }
  return true;
}

Kind KindOf(const std::string& value) {
  constexpr std::size_t kMaxDigits = 18;
  std::int64_t number = 0;
  if (value.size() <= kMaxDigits && absl::SimpleAtoi(value, &number) &&
      absl::StrCat(number) == value) {
    return Kind::kCounter;
  }
  return IsSet(value) ? Kind::kSet : Kind::kRegister;
}

std::string FormatSet(const std::set<std::string>& elements) {
  return absl::StrCat("{", absl::StrJoin(elements, ","), "}");
}
std::set<std::string> ParseSet(const std::string& value) {
  return absl::StrSplit(absl::string_view(value).substr(1, value.size() - 2),
                        ',', absl::SkipEmpty());
}

// Computes the value that readers see: sets `out->tombstone` and `out->value`.
void ComputeVisibleValue(const Dots& dots, VersionedValue* out) {
  const Part* newest = nullptr;
  std::uint64_t sum = 0;
  std::set<std::string> elements;
  for (const Part& part : dots.parts) {
    // A part of a counter or set wins over a concurrent deletion.
    if (newest == nullptr || !part.tombstone ||
        newest->kind == Kind::kRegister) {
      newest = &part;
    }
    if (part.kind == Kind::kCounter) sum += ParseCounter(part.value);
    if (part.kind == Kind::kSet) elements.insert(part.value);
  }
  // A value without parts (`newest` is null) is an empty set.
  out->tombstone = newest != nullptr && newest->tombstone;
  switch (newest == nullptr ? Kind::kSet : newest->kind) {
    case Kind::kRegister:
      out->value = newest->value;
      break;
    case Kind::kCounter:
      out->value = FormatCounter(sum);
      break;
    case Kind::kSet:
      out->value = FormatSet(elements);
      break;
  }
}

VersionedValue MakeVersioned(const Version& version, const Dots& dots) {
  VersionedValue value;
  value.version = version;
  ComputeVisibleValue(dots, &value);
  value.dots = Encode(version, dots);
  return value;
}

void WriteCounter(const VersionedValue& next, Dots* dots) {
  std::uint64_t sum = 0;
  std::uint64_t own = 0;
  for (const Part& part : dots->parts) {
    sum += ParseCounter(part.value);
    if (part.dot.node == next.version.node) own += ParseCounter(part.value);
  }
  std::erase_if(dots->parts, [&](const Part& part) {
    return part.dot.node == next.version.node;
  });
  const std::uint64_t added = ParseCounter(next.value) - sum;
  dots->parts.push_back(
      {next.version, 0, Kind::kCounter, false, FormatCounter(own + added)});
}

void WriteSet(const VersionedValue& next, Dots* dots) {
  std::set<std::string> added = ParseSet(next.value);
  // An element keeps the parts of all its insertions: a concurrent removal may
  // have seen only some of them.
  std::erase_if(dots->parts,
                [&](const Part& part) { return !added.contains(part.value); });
  for (const Part& part : dots->parts) added.erase(part.value);
  std::uint64_t place = 0;
  for (const std::string& element : added) {
    dots->parts.push_back({next.version, place++, Kind::kSet, false, element});
  }
}

}  // namespace

VersionedValue ApplyWrite(const std::optional<VersionedValue>& held,
                          VersionedValue next, bool typed) {
  WR_CHECK(next.dots.empty());
  Dots dots;
  if (held) dots = Decode(*held);
  if (WR_MUTANT(kDotsForgetContext)) dots.seen.clear();
  const Kind kind =
      typed && !next.tombstone ? KindOf(next.value) : Kind::kRegister;
  const bool changes =
      kind != Kind::kRegister &&
      std::all_of(dots.parts.begin(), dots.parts.end(),
                  [kind](const Part& part) { return part.kind == kind; });
  if (!changes) dots.parts.clear();
  if (kind == Kind::kCounter) {
    WriteCounter(next, &dots);
  } else if (kind == Kind::kSet) {
    WriteSet(next, &dots);
  } else {
    dots.parts = {{next.version, 0, kind, next.tombstone, next.value}};
  }
  dots.seen[next.version.node] = next.version.time;
  return MakeVersioned(next.version, dots);
}

bool IsCounterOrSet(const std::string& value) {
  return KindOf(value) != Kind::kRegister;
}

std::optional<txn::Op> ParseCrdtChange(Slice batch) {
  using Kind = txn::Op::Kind;
  txn::Batch decoded;
  if (!txn::DecodeBatch(batch, &decoded).ok()) return std::nullopt;
  if (!decoded.expects.empty() || decoded.ops.size() != 1) return std::nullopt;
  txn::Op& op = decoded.ops.front();
  if (op.when != txn::Op::When::kAlways || op.returns_old) return std::nullopt;
  if (op.kind == Kind::kAdd) return std::move(op);
  const bool of_set =
      op.kind == Kind::kSetFields || op.kind == Kind::kDropFields;
  const bool named = std::none_of(
      op.fields.begin(), op.fields.end(), [](const txn::Field& field) {
        return field.name.empty() || absl::StrContains(field.name, ',');
      });
  if (!of_set || !named) return std::nullopt;
  return std::move(op);
}

std::optional<std::string> ApplyCrdtChange(
    const std::optional<VersionedValue>& held, const txn::Op& change,
    txn::OpResult* result) {
  using ResultStatus = txn::OpResult::Status;
  const bool found = held.has_value() && !held->tombstone;
  result->found = found;
  if (change.kind == txn::Op::Kind::kAdd) {
    std::int64_t sum = 0;
    const bool counts = !found || KindOf(held->value) == Kind::kCounter;
    if (!counts) result->status = ResultStatus::kNotANumber;
    if (!counts || (found && !absl::SimpleAtoi(held->value, &sum))) return {};
    const bool wraps = __builtin_add_overflow(sum, change.number, &sum);
    if (wraps || KindOf(absl::StrCat(sum)) != Kind::kCounter) {
      result->status = ResultStatus::kOverflow;
      return {};
    }
    result->number = sum;
    return absl::StrCat(sum);
  }
  if (found && KindOf(held->value) != Kind::kSet) {
    result->status = ResultStatus::kWrongType;
    return {};
  }
  std::set<std::string> elements;
  if (found) elements = ParseSet(held->value);
  const bool inserts = change.kind == txn::Op::Kind::kSetFields;
  for (const txn::Field& field : change.fields) {
    const bool changed = inserts ? elements.insert(field.name).second
                                 : elements.erase(field.name) > 0;
    if (changed) ++result->number;
  }
  return FormatSet(elements);
}

VersionedValue MergeVersioned(const VersionedValue& a,
                              const VersionedValue& b) {
  if (a == b) return a;
  if (WR_MUTANT(kDotsKeepNewest)) return a.version < b.version ? b : a;
  Dots left = Decode(a);
  Dots right = Decode(b);
  // The parts may be unsorted: a write appends its parts even if its clock is
  // behind.
  left.Sort();
  right.Sort();
  Dots joined;
  joined.seen = left.seen;
  for (const auto& [node, time] : right.seen) {
    std::uint64_t& seen = joined.seen[node];
    seen = std::max(seen, time);
  }
  for (const Part& part : left.parts) {
    if (right.Has(part) || !right.HasRemoved(part)) {
      joined.parts.push_back(part);
    }
  }
  for (const Part& part : right.parts) {
    if (!left.Has(part) && !left.HasRemoved(part)) {
      joined.parts.push_back(part);
    }
  }
  joined.Sort();
  const bool conflict = joined.parts.size() > left.parts.size() &&
                        joined.parts.size() > right.parts.size();
  if (conflict) WR_MARK(kQuorumConflict);
  return MakeVersioned(std::max(a.version, b.version), joined);
}

std::vector<std::string> SiblingValues(const VersionedValue& value) {
  std::vector<std::string> others;
  if (value.dots.empty()) return others;
  const Dots dots = Decode(value);
  for (auto part = dots.parts.rbegin(); part != dots.parts.rend(); ++part) {
    const bool other = part->kind == Kind::kRegister && !part->tombstone &&
                       part->dot != value.version;
    if (other) others.push_back(part->value);
  }
  for (const Kind kind : {Kind::kCounter, Kind::kSet}) {
    Dots of_kind;
    for (const Part& part : dots.parts) {
      if (part.kind == kind) of_kind.parts.push_back(part);
    }
    if (of_kind.parts.empty()) continue;
    VersionedValue shown;
    ComputeVisibleValue(of_kind, &shown);
    if (shown.value != value.value) others.push_back(shown.value);
  }
  return others;
}

std::vector<Version> RegisterVersions(const VersionedValue& value) {
  std::vector<Version> versions;
  for (const Part& part : Decode(value).parts) {
    if (part.kind == Kind::kRegister) versions.push_back(part.dot);
  }
  return versions;
}

std::map<NodeId, std::uint64_t> VersionVectorOf(const VersionedValue& value) {
  return Decode(value).seen;
}

}  // namespace wringer::replication
