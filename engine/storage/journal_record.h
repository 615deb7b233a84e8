// One applied batch as the payload of a WAL record.
//
//   varint generation, varint previous, varint sequence, batch
// `generation` counts how often the whole contents were replaced: records of
// earlier generations are ignored. `previous_sequence` is the sequence number
// of the batch before this one. With it, replay can tell whether corruption
// before a record has destroyed batches that the checkpoint lacks.
#ifndef WR_ENGINE_STORAGE_JOURNAL_RECORD_H_
#define WR_ENGINE_STORAGE_JOURNAL_RECORD_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage {

struct JournalRecordHeader {
  std::uint64_t generation = 0;
  SequenceNumber previous_sequence{};
  SequenceNumber sequence{};
};

// Appends the record to `*out`.
void EncodeJournalRecord(const JournalRecordHeader& head,
                         const WriteBatch& batch, std::string* out);
// False if `bytes` are not exactly one record.
bool DecodeJournalRecord(Slice bytes, JournalRecordHeader* head,
                         WriteBatch* batch);

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_JOURNAL_RECORD_H_
