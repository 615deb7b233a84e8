#include "engine/log_store/log_records.h"

#include "engine/base/coding.h"

namespace wringer::log_store {
namespace {

void PutHeader(Writer* w, RecordKind kind, const TruncationHistory& history) {
  w->U8(static_cast<std::uint8_t>(kind));
  w->Varint(history.truncations);
  w->Id(history.last_kept_index);
}

void PutPosition(Writer* w, LogPosition position) {
  w->Id(position.term);
  w->Id(position.index);
}

LogPosition GetPosition(Reader* r) {
  LogPosition position;
  position.term = r->ReadId<Term>();
  position.index = r->ReadId<LogIndex>();
  return position;
}

}  // namespace

void EncodeEntryHeader(const TruncationHistory& history,
                       const replication::LogEntry& entry, std::string* out) {
  Writer w(out);
  PutHeader(&w, RecordKind::kEntry, history);
  PutPosition(&w, entry.position());
  w.U8(static_cast<std::uint8_t>(entry.kind));
}

std::string EncodeTruncate(const TruncationHistory& history, LogPosition last) {
  std::string out;
  Writer w(&out);
  PutHeader(&w, RecordKind::kTruncate, history);
  PutPosition(&w, last);
  w.Flush();
  return out;
}

std::string EncodeState(const TruncationHistory& history, LogPosition base,
                        LogPosition last) {
  std::string out;
  Writer w(&out);
  PutHeader(&w, RecordKind::kState, history);
  PutPosition(&w, base);
  PutPosition(&w, last);
  w.Flush();
  return out;
}

std::optional<LogRecord> DecodeRecord(Slice bytes) {
  Reader r(bytes);
  LogRecord out;
  out.kind = r.Enum(RecordKind::kState);
  out.history.truncations = r.Varint();
  out.history.last_kept_index = r.ReadId<LogIndex>();
  bool known = true;
  switch (out.kind) {
    case RecordKind::kEntry:
      out.last = GetPosition(&r);
      out.entry_kind = r.Enum(replication::EntryKind::kConfig);
      out.payload = r.Raw(r.remaining());
      known = out.last.index.value() > 0;
      break;
    case RecordKind::kTruncate:
      out.last = GetPosition(&r);
      break;
    case RecordKind::kState:
      out.base = GetPosition(&r);
      out.last = GetPosition(&r);
      known = out.base.index <= out.last.index;
      break;
    default:
      known = false;
  }
  if (!known || !r.done()) return std::nullopt;
  return out;
}

}  // namespace wringer::log_store
