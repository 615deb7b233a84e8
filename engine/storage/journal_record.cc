#include "engine/storage/journal_record.h"

#include "engine/base/coding.h"
#include "engine/storage/batch_codec.h"

namespace wringer::storage {

void EncodeJournalRecord(const JournalRecordHeader& head,
                         const WriteBatch& batch, std::string* out) {
  Writer w(out);
  w.Varint(head.generation);
  w.Id(head.previous_sequence);
  w.Id(head.sequence);
  w.Flush();
  EncodeBatch(batch, out);
}

bool DecodeJournalRecord(Slice bytes, JournalRecordHeader* head,
                         WriteBatch* batch) {
  Reader r(bytes);
  head->generation = r.Varint();
  head->previous_sequence = r.ReadId<SequenceNumber>();
  head->sequence = r.ReadId<SequenceNumber>();
  if (!r.ok() || head->sequence <= head->previous_sequence) return false;
  return DecodeBatch(r.Raw(r.remaining()), batch);
}

}  // namespace wringer::storage
