#include "engine/query/index.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "engine/base/coding.h"
#include "engine/query/number.h"
#include "engine/txn/record.h"

namespace wringer::query {
namespace {

using shard::KeyRange;
using Kind = Condition::Kind;

// A "place" is the key of a record in an index. index.h shows its encoding.
constexpr char kNumberPrefix = '\1';
constexpr char kTextPrefix = '\2';
constexpr char kAfterTextPrefix = '\3';
constexpr std::size_t kNumberBytes = 16;
constexpr std::size_t kMaxTextBytes = 64;
// A text ends with the bytes 0x00 and kTextTerminator. So it sorts before every
// longer text that begins with it.
constexpr char kTextTerminator = '\1';
constexpr char kAfterTextTerminator = '\2';

std::string IndexKeyOfNumber(const Number& number) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  // Negative numbers must come first, so the sign bit is inverted.
  const auto scaled = static_cast<unsigned __int128>(
      __int128{number.integer_part()} * kBillion + number.billionths());
  const unsigned __int128 ordered = scaled ^ static_cast<unsigned __int128>(1)
                                                 << 127;
  std::string place(1, kNumberPrefix);
  for (int shift = 120; shift >= 0; shift -= 8) {
    place.push_back(static_cast<char>(ordered >> shift));
  }
  return place;
}

// The place of `text`, without the end marker.
std::string UnterminatedTextKey(Slice text) {
  std::string place(1, kTextPrefix);
  for (const char byte : text.substr(0, kMaxTextBytes)) {
    place.push_back(byte);
    if (byte == '\0') place.push_back('\xff');
  }
  return place;
}

std::string WithTerminator(std::string text, char end) {
  text.push_back('\0');
  text.push_back(end);
  return text;
}

KeyRange RangeOfAllNumbers() {
  return {std::string(1, kNumberPrefix), std::string(1, kTextPrefix)};
}

// Returns the range of all places whose value is exactly this number or text.
KeyRange RangeOfValue(Slice text, const std::optional<Number>& number) {
  if (number) {
    std::string begin = IndexKeyOfNumber(*number);
    std::string end = begin;
    // Increment `end` to the next number. This cannot overflow, because no
    // number is encoded as all 0xff.
    for (std::size_t i = end.size(); i-- > 1 && ++end[i] == '\0';) {
    }
    return {std::move(begin), std::move(end)};
  }
  const std::string bytes = UnterminatedTextKey(text);
  return {WithTerminator(bytes, kTextTerminator),
          WithTerminator(bytes, kAfterTextTerminator)};
}

// Adds the places for a comparison (<, <=, >, >=). Two numbers are compared by
// value, everything else by its bytes.
void AddInequalityRanges(Kind kind, const Literal& literal,
                         std::vector<KeyRange>* key_ranges) {
  const bool below = kind == Kind::kLess || kind == Kind::kLessOrEqual;
  KeyRange numbers = RangeOfAllNumbers();
  if (literal.number) {
    const KeyRange same = RangeOfValue({}, literal.number);
    (below ? numbers.end : numbers.begin) = below ? same.end : same.begin;
  }
  key_ranges->push_back(std::move(numbers));
  // Numbers with more than nine decimals are stored among the texts, and are
  // not sorted by value there. ':' is the byte after '9'.
  const KeyRange same =
      literal.number
          ? KeyRange{UnterminatedTextKey("-"), UnterminatedTextKey(":")}
          : RangeOfValue(literal.text, std::nullopt);
  key_ranges->push_back(
      below ? KeyRange{std::string(1, kTextPrefix), same.end}
            : KeyRange{same.begin, std::string(1, kAfterTextPrefix)});
}

// Adds the places of the values that equal `literal`.
void AddEqualityRanges(const Literal& literal,
                       std::vector<KeyRange>* key_ranges) {
  key_ranges->push_back(RangeOfValue(literal.text, AsNumber(literal.text)));
  if (!literal.number) return;
  // The same number with more than nine decimals is stored among the texts.
  const auto add_longer = [key_ranges](const std::string& text) {
    key_ranges->push_back(
        {UnterminatedTextKey(text + "0"), UnterminatedTextKey(text + "1")});
  };
  const std::string text = ToFixedPointText(*literal.number);
  add_longer(text);
  if (literal.number == Number()) add_longer("-" + text);
}

// Returns the places of all values for which `one` holds, and perhaps some
// more. Returns nullopt if an index cannot help with this kind of condition.
std::optional<std::vector<KeyRange>> IndexRangesFor(const Condition& one) {
  std::vector<KeyRange> key_ranges;
  switch (one.kind) {
    case Kind::kEqual:
    case Kind::kIn:
      for (const Literal& literal : one.literals)
        AddEqualityRanges(literal, &key_ranges);
      break;
    case Kind::kLess:
    case Kind::kLessOrEqual:
    case Kind::kGreater:
    case Kind::kGreaterOrEqual:
      AddInequalityRanges(one.kind, one.literals.front(), &key_ranges);
      break;
    default:
      return std::nullopt;
  }
  std::sort(key_ranges.begin(), key_ranges.end(),
            [](const auto& a, const auto& b) { return a.begin < b.begin; });
  // Two ranges overlap only if the first one contains the second one.
  std::vector<KeyRange> distinct;
  for (KeyRange& range : key_ranges) {
    if (!distinct.empty() && range.end <= distinct.back().end) continue;
    distinct.push_back(std::move(range));
  }
  return distinct;
}

// REQUIRES: the ranges of each list are sorted and do not overlap.
std::vector<KeyRange> IntersectRanges(const std::vector<KeyRange>& some,
                                      const std::vector<KeyRange>& others) {
  std::vector<KeyRange> both;
  for (auto a = some.begin(), b = others.begin();
       a != some.end() && b != others.end(); a->end < b->end ? ++a : ++b) {
    KeyRange common{std::max(a->begin, b->begin), std::min(a->end, b->end)};
    if (common.begin < common.end) both.push_back(std::move(common));
  }
  return both;
}

// Splits `where` at "and" into conditions that must all hold.
std::vector<const Condition*> SplitConjuncts(const Condition& where) {
  if (where.kind != Kind::kAnd) return {&where};
  std::vector<const Condition*> all;
  for (const Condition& part : where.parts) {
    for (const Condition* one : SplitConjuncts(part)) all.push_back(one);
  }
  return all;
}

bool IndexCoversPage(const IndexSpec& spec, const Page& page) {
  const KeyRange all = shard::RangeOfPrefix(spec.prefix);
  const auto inside = [&](const KeyRange& keys) {
    const bool ends =
        all.end.empty() || (!keys.end.empty() && keys.end <= all.end);
    return keys.begin >= all.begin && ends;
  };
  if (page.placement != spec.placement) return false;
  if (page.placement == shard::Placement::kHash) return inside(page.user_keys);
  return std::all_of(page.keys.begin(), page.keys.end(), inside);
}

void Encode(const IndexSpec& spec, Writer& out) {
  out.Bytes(spec.name);
  out.Bytes(spec.prefix);
  out.Bytes(spec.field);
  out.U8(std::uint8_t(spec.placement));
}

IndexSpec DecodeSpec(Reader& in) {
  IndexSpec spec{
      .name = in.String(), .prefix = in.String(), .field = in.String()};
  spec.placement = in.Enum(shard::Placement::kHash);
  if (spec.name.size() > kMaxIndexNameBytes) in.Fail();
  return spec;
}

void Encode(const Index& index, Writer& out) {
  Encode(index.spec, out);
  out.Id(index.completed_at);
  out.Bytes(index.build_cursor);
}

Index DecodeIndex(Reader& in) {
  Index index{.spec = DecodeSpec(in)};
  index.completed_at = in.ReadId<LogIndex>();
  index.build_cursor = in.String();
  return index;
}

}  // namespace

std::string IndexKeyOfValue(Slice value) {
  if (const auto number = AsNumber(value)) return IndexKeyOfNumber(*number);
  return WithTerminator(UnterminatedTextKey(value), kTextTerminator);
}

std::optional<std::string> IndexKeyOfRecord(const IndexSpec& spec,
                                            Slice routing_key, Slice record) {
  const Slice key = shard::UserKey(spec.placement, routing_key);
  if (!absl::StartsWith(key, spec.prefix)) return std::nullopt;
  const std::optional<Slice> value = txn::FindField(record, spec.field);
  if (!value) return std::nullopt;
  std::string place = IndexKeyOfValue(*value);
  place.append(routing_key.data(), routing_key.size());
  return place;
}

Slice RecordKeyOf(Slice place) {
  if (place.empty()) return {};
  if (place[0] == kNumberPrefix) {
    return place.size() > kNumberBytes ? place.substr(1 + kNumberBytes)
                                       : Slice();
  }
  const Slice end("\0\1", 2);
  const std::size_t at = place.find(end);
  return at == Slice::npos ? Slice() : place.substr(at + end.size());
}

std::optional<IndexScan> ChooseIndex(const std::vector<Index>& indexes,
                                     const Page& page, LogIndex at) {
  std::optional<IndexScan> best;
  int best_rank = 0;
  for (const Index& index : indexes) {
    const bool usable = index.completed_at != LogIndex{} &&
                        index.completed_at <= at &&
                        IndexCoversPage(index.spec, page);
    if (!usable) continue;
    std::optional<std::vector<KeyRange>> key_ranges;
    int rank = 0;  // higher: probably fewer candidates
    for (const Condition* one : SplitConjuncts(page.select.where)) {
      const bool field = one->left.kind == Operand::Kind::kField &&
                         one->left.field == index.spec.field;
      if (!field) continue;
      auto found = IndexRangesFor(*one);
      if (!found) continue;
      key_ranges =
          key_ranges ? IntersectRanges(*key_ranges, *found) : std::move(found);
      rank += one->kind == Kind::kEqual ? 4 : one->kind == Kind::kIn ? 3 : 1;
    }
    if (!key_ranges || rank <= best_rank) continue;
    best = IndexScan{.name = index.spec.name,
                     .key_ranges = *std::move(key_ranges)};
    best_rank = rank;
  }
  return best;
}

void EncodeIndex(const Index& index, std::string* out) {
  Writer writer(out);
  Encode(index, writer);
}

bool DecodeIndex(Slice bytes, Index* index) {
  Reader in(bytes);
  *index = DecodeIndex(in);
  return in.done();
}

std::string EncodeIndexCommand(const IndexCommand& command) {
  std::string bytes;
  Writer out(&bytes);
  out.U8(std::uint8_t(command.kind));
  Encode(command.spec, out);
  out.Flush();
  return bytes;
}

absl::Status DecodeIndexCommand(Slice bytes, IndexCommand* command) {
  Reader in(bytes);
  *command = {};
  command->kind = in.Enum(IndexCommand::Kind::kList);
  command->spec = DecodeSpec(in);
  return in.Finish("order for an index");
}

std::string EncodeIndexResult(const IndexResult& answer) {
  std::string bytes;
  Writer out(&bytes);
  out.U8(std::uint8_t(answer.status));
  out.Varint(answer.indexes.size());
  for (const Index& index : answer.indexes) Encode(index, out);
  out.Flush();
  return bytes;
}

absl::Status DecodeIndexResult(Slice bytes, IndexResult* answer) {
  Reader in(bytes);
  *answer = {};
  answer->status = in.Enum(IndexResult::Status::kTooManyIndexes);
  for (std::size_t n = in.Count(6); n > 0 && in.ok(); --n) {
    answer->indexes.push_back(DecodeIndex(in));
  }
  return in.Finish("answer about indexes");
}

}  // namespace wringer::query
