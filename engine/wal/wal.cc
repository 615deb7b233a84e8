#include "engine/wal/wal.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/wal/segment.h"
#include "engine/wal/writer.h"

namespace wringer::wal {

Wal::Wal(const WalOptions& options, std::string directory, env::Env* env,
         WalListener* listener)
    : writer_(std::make_shared<WalWriter>(options, std::move(directory), env,
                                          listener)) {}

Wal::~Wal() {
  // After a crash the fibers have been unwound and have released their
  // references. Then nothing of `env` may be called any more.
  if (writer_.use_count() > 1) writer_->Close();
}

absl::StatusOr<RecoveredWal> Wal::Open(RecordSink* sink,
                                       std::optional<WalId> expected) {
  WR_ASSIGN_OR_RETURN(RecoveredWal found, writer_->Open(sink, expected));
  writer_->env()->fibers->Spawn("wal", [writer = writer_] { writer->Run(); });
  if (writer_->syncs_in_background()) {
    writer_->env()->fibers->Spawn("wal.sync",
                                  [writer = writer_] { writer->RunSyncs(); });
  }
  return found;
}

RecordLocation Wal::Submit(RecordDurability promise, Slice head, Slice body) {
  return writer_->Submit(promise, head, body);
}

void Wal::SubmitAction(absl::AnyInvocable<absl::Status()> action) {
  writer_->SubmitAction(std::move(action));
}

void Wal::SubmitDropBefore(Lsn lsn) { writer_->SubmitDropBefore(lsn); }

absl::Status Wal::status() const { return writer_->status(); }
void Wal::Resume() { writer_->Resume(); }
WalId Wal::id() const { return writer_->id(); }
Lsn Wal::submitted_lsn() const { return writer_->submitted_lsn(); }
Lsn Wal::written_lsn() const { return writer_->written_lsn(); }
Lsn Wal::durable_lsn() const { return writer_->durable_lsn(); }
Lsn Wal::synced_lsn() const { return writer_->synced_lsn(); }
Lsn Wal::loss_detectable_lsn() const { return writer_->loss_detectable_lsn(); }
WalStats Wal::stats() const { return writer_->stats(); }

std::string Wal::SegmentPathOf(SegmentNumber segment) const {
  return SegmentPath(writer_->directory(), segment);
}

}  // namespace wringer::wal
