#include "engine/session/session_table.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/presence.h"

namespace wringer::session {
namespace {

// Encoding of a record: state u8 (1 open, 2 evicted), last_used varint, floor
// varint, count varint, then per result: seq varint, Result.
constexpr std::uint8_t kOpen = 1;
constexpr std::uint8_t kEvicted = 2;
constexpr std::size_t kRecordKeyBytes = 10;

// A result is "large" if its value would make the record of its session longer
// than kMaxRecordBytes. If the session has other results, the limit is
// kMaxSmallResultBytes: the client then has several requests open, and each of
// them would write the value again.
constexpr std::size_t kMaxSmallResultBytes = 256;
constexpr std::size_t kMaxRecordBytes = 16 << 10;
// If a record holds this many results, further ones are stored like large ones.
// Otherwise each request would cost more the more requests are open, and an
// overload would lower the capacity.
constexpr std::size_t kMaxResultsInRecord = 16;

// Big-endian, so that records sort by the number.
std::string KeyWithNumber(Slice prefix, std::uint64_t number) {
  std::string key(prefix.data(), prefix.size());
  for (int shift = 56; shift >= 0; shift -= 8) {
    key.push_back(static_cast<char>(number >> shift));
  }
  return key;
}

std::uint64_t ReadBigEndianAt(Slice key, std::size_t offset) {
  std::uint64_t number = 0;
  for (const char c : key.substr(offset, sizeof number)) {
    number = (number << 8) | static_cast<unsigned char>(c);
  }
  return number;
}

ClientId ClientOf(Slice key) {
  return ClientId{ReadBigEndianAt(key, kRecordPrefix.size())};
}

// Finds the first result whose request number is greater than `seq`.
template <typename Results>
auto FirstAfter(Results& results, RequestSeq seq) {
  return std::upper_bound(
      results.begin(), results.end(), seq,
      [](RequestSeq s, const auto& kept) { return s < kept.seq; });
}

}  // namespace

void EncodeResult(const Result& result, Writer& out) {
  out.U8(std::uint8_t(result.outcome));
  WritePresence(result.found, result.is_record, out);
  out.Bool(result.cas_applied);
  out.Id(result.tag);
  out.Id(result.position.term);
  out.Id(result.position.index);
  out.Bytes(result.value);
}

Result DecodeResult(Reader& in) {
  Result result;
  result.outcome = in.Enum(wire::Outcome::kNoSpace);
  ReadPresence(in, &result.found, &result.is_record);
  result.cas_applied = in.Bool();
  result.tag = in.ReadId<OpId>();
  result.position.term = in.ReadId<Term>();
  result.position.index = in.ReadId<LogIndex>();
  result.value = in.String();
  return result;
}

// Most lookups are for the newest results, so this counts from the end.
std::size_t SessionTable::OffsetOf(const Session& session,
                                   ResultIterator place) {
  std::size_t offset = session.encoded_results.size();
  for (; place != session.results.end(); ++place) offset -= place->size;
  return offset;
}

SessionTable::Lookup SessionTable::ResultAt(const Session& session,
                                            ResultIterator place) {
  if (place->size == 0)
    return {Verdict::kExecuted, session.large_results.at(place->seq)};
  Reader in(Slice(session.encoded_results).substr(OffsetOf(session, place)));
  WR_CHECK(in.ReadId<RequestSeq>() == place->seq);
  return {Verdict::kExecuted, DecodeResult(in)};
}

absl::Status SessionTable::Load(storage::StorageEngine* engine) {
  sessions_.clear();
  lru_order_.clear();
  evicted_.clear();
  std::set<std::pair<LogIndex, ClientId>> open;
  const std::unique_ptr<storage::Iterator> it = engine->NewIterator();
  for (it->Seek(kRecordPrefix);
       it->Valid() && absl::StartsWith(it->key(), kRecordPrefix); it->Next()) {
    if (LoadLargeResult(it->key(), it->value())) continue;
    Session session;
    if (it->key().size() != kRecordKeyBytes || !Decode(it->value(), &session)) {
      return absl::DataLossError("session record cannot be read");
    }
    session.key.assign(it->key().data(), it->key().size());
    const ClientId client = ClientOf(it->key());
    (session.evicted ? evicted_ : open).insert({session.last_used, client});
    sessions_.insert_or_assign(client, std::move(session));
  }
  // The sessions are sorted by last use, so a restarted replica evicts the same
  // sessions as the others. The mutant breaks this order.
  std::vector<ClientId> order;
  for (const auto& [last_used, client] : open) order.push_back(client);
  if (WR_MUTANT(kSessionOrderLostAtBoot)) std::sort(order.begin(), order.end());
  for (const ClientId client : order) {
    sessions_.at(client).lru_stamp = ++use_counter_;
    lru_order_.emplace(use_counter_, client);
  }
  return it->status();
}

// Loads the record and returns true if it is a valid large result. The record
// of its session has a smaller key, and so is already loaded.
bool SessionTable::LoadLargeResult(Slice key, Slice bytes) {
  if (key.size() != kRecordKeyBytes + sizeof(std::uint64_t)) return false;
  const RequestSeq seq{ReadBigEndianAt(key, kRecordKeyBytes)};
  const auto found = sessions_.find(ClientOf(key));
  if (found == sessions_.end()) return false;
  Session& session = found->second;
  const auto place = FirstAfter(session.results, seq);
  const bool known =
      place != session.results.begin() && std::prev(place)->seq == seq;
  if (session.evicted || seq <= session.dropped_upto || known) return false;
  Reader in(bytes);
  session.large_results[seq] = DecodeResult(in);
  session.results.insert(place, {seq, 0});
  return in.done();
}

SessionTable::Lookup SessionTable::Find(ClientId client, RequestSeq seq) const {
  const auto session = sessions_.find(client);
  if (session == sessions_.end() || session->second.evicted) {
    return {Verdict::kUnknownSession};
  }
  if (seq <= session->second.dropped_upto) return {Verdict::kResultDropped};
  const auto& results = session->second.results;
  const auto next = FirstAfter(results, seq);
  if (next != results.end() && WR_PLANTED(kSessionKeepsNewest)) {
    return ResultAt(session->second, std::prev(results.end()));
  }
  if (next == results.begin() || std::prev(next)->seq != seq) {
    return {Verdict::kNew};
  }
  return ResultAt(session->second, std::prev(next));
}

bool SessionTable::Register(ClientId client, RequestSeq seq, LogIndex at,
                            storage::WriteBatch* batch) {
  const auto [it, is_new] = sessions_.try_emplace(client);
  const bool reopens = it->second.evicted && WR_PLANTED(kSessionReopensEvicted);
  if (!is_new && !reopens) return !it->second.evicted;
  if (reopens) evicted_.erase({it->second.last_used, client});
  if (reopens) it->second = Session();
  it->second.key = KeyWithNumber(kRecordPrefix, client.value());
  it->second.dropped_upto = seq;
  Touch(it->second, at);
  lru_order_.emplace(it->second.lru_stamp, client);
  Write(it->second, batch);
  if (lru_order_.size() > options_.max_sessions) EvictOldest(batch);
  return true;
}

void SessionTable::StoreResult(ClientId client, RequestSeq seq,
                               RequestSeq acknowledged, const Result& result,
                               Format format, storage::WriteBatch* batch) {
  const auto it = sessions_.find(client);
  WR_CHECK(it != sessions_.end());
  Session& session = it->second;
  WR_CHECK(!session.evicted);
  WR_CHECK(seq > session.dropped_upto);
  Touch(session, result.position.index);
  // A client never acknowledges a request that it still waits for. Limit
  // `acknowledged` anyway, so that a faulty client cannot drop the result of
  // this request.
  DropResultsUpTo(session, std::min(acknowledged, seq.prev()), batch);
  const auto place = FirstAfter(session.results, seq);
  WR_CHECK(place == session.results.begin() || std::prev(place)->seq < seq);
  const std::size_t offset = OffsetOf(session, place);
  const std::size_t end = session.encoded_results.size();
  const std::size_t size = result.value.size();
  const std::size_t room =
      session.results.empty() ? kMaxRecordBytes : kMaxSmallResultBytes;
  const bool large = size > 0 && end + size > room;
  const bool full = session.results.size() - session.large_results.size() >=
                    kMaxResultsInRecord;
  if ((large || full) && format >= 3) {
    Writer writer(batch->PutAt(KeyWithNumber(session.key, seq.value())));
    EncodeResult(result, writer);
    session.large_results[seq] = result;
  } else {
    Writer writer(&session.encoded_results);
    writer.Id(seq);
    EncodeResult(result, writer);
  }
  // The result was appended. Move it before the results of later requests.
  const std::size_t added = session.encoded_results.size() - end;
  if (offset < end) {
    session.encoded_results.insert(offset, session.encoded_results.substr(end));
    session.encoded_results.resize(end + added);
  }
  session.results.insert(place, {seq, added});
  while (session.results.size() > options_.max_results) {
    DropResultsUpTo(session, session.results.front().seq, batch);
  }
  Write(session, batch);
}

void SessionTable::Touch(Session& session, LogIndex at) {
  session.last_used = at;
  session.lru_stamp = ++use_counter_;
}

void SessionTable::DropResultsUpTo(Session& session, RequestSeq floor,
                                   storage::WriteBatch* batch) {
  if (floor <= session.dropped_upto) return;
  session.dropped_upto = floor;
  auto kept = session.results.begin();
  std::size_t dropped = 0;
  for (; kept != session.results.end() && kept->seq <= floor; ++kept) {
    dropped += kept->size;
  }
  session.encoded_results.erase(0, dropped);
  session.results.erase(session.results.begin(), kept);
  if (!session.large_results.empty()) DropLargeResults(session, floor, batch);
}

void SessionTable::DropLargeResults(Session& session, RequestSeq last,
                                    storage::WriteBatch* batch) {
  auto result = session.large_results.begin();
  while (result != session.large_results.end() && result->first <= last) {
    batch->Delete(KeyWithNumber(session.key, result->first.value()));
    result = session.large_results.erase(result);
  }
}

// Removes the least recently used session from `lru_order_`, and returns it.
ClientId SessionTable::PopLeastRecent() {
  while (true) {
    const auto [use, client] = *lru_order_.begin();
    lru_order_.erase(lru_order_.begin());
    const std::uint64_t last_use = sessions_.at(client).lru_stamp;
    if (last_use == use) return client;
    lru_order_.emplace(last_use, client);
  }
}

void SessionTable::EvictOldest(storage::WriteBatch* batch) {
  const ClientId client = PopLeastRecent();
  Session& session = sessions_.at(client);
  evicted_.insert({session.last_used, client});
  session.evicted = true;
  if (!session.large_results.empty())
    DropLargeResults(session, session.results.back().seq, batch);
  session.results.clear();
  // Assigning `{}` would not free the memory.
  std::string().swap(session.encoded_results);
  Write(session, batch);
  WR_MARK(kSessionEvicted);
  if (evicted_.size() <= options_.max_evicted) return;
  const auto forgotten = sessions_.find(evicted_.begin()->second);
  evicted_.erase(evicted_.begin());
  batch->Delete(forgotten->second.key);
  sessions_.erase(forgotten);
}

void SessionTable::Write(const Session& session, storage::WriteBatch* batch) {
  Encode(session, batch->PutAt(session.key));
}

void SessionTable::Encode(const Session& session, std::string* out) {
  Writer writer(out);
  writer.U8(session.evicted ? kEvicted : kOpen);
  writer.Id(session.last_used);
  writer.Id(session.dropped_upto);
  writer.Varint(session.results.size() - session.large_results.size());
  writer.Raw(session.encoded_results);
}

bool SessionTable::Decode(Slice bytes, Session* session) {
  Reader in(bytes);
  const std::uint8_t state = in.U8();
  if (state != kOpen && state != kEvicted) in.Fail();
  session->evicted = state == kEvicted;
  session->last_used = in.ReadId<LogIndex>();
  session->dropped_upto = in.ReadId<RequestSeq>();
  constexpr std::size_t kMinResultBytes = 8;
  std::size_t n = in.Count(kMinResultBytes);
  session->encoded_results =
      std::string(bytes.substr(bytes.size() - in.remaining()));
  for (; n > 0 && in.ok(); --n) {
    const std::size_t before = in.remaining();
    const RequestSeq seq = in.ReadId<RequestSeq>();
    const bool ascends =
        seq > session->dropped_upto &&
        (session->results.empty() || seq > session->results.back().seq);
    if (!ascends) in.Fail();
    DecodeResult(in);
    session->results.push_back({seq, before - in.remaining()});
  }
  return in.done();
}

}  // namespace wringer::session
