#include "engine/server/daemon/node_file_migration.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "engine/base/slice.h"

namespace wringer::daemon {
namespace {

using settings::DocEntry;
using settings::DocValue;

// Moves the entry `key` of `from`, if there is one, to `to`.
void MoveOldEntry(DocValue* from, Slice key, DocValue* to, Slice new_key) {
  DocEntry* const entry = from->Find(key);
  if (entry == nullptr) return;
  to->entries.push_back({.key = std::string(new_key),
                         .span = entry->span,
                         .value = std::move(entry->value)});
  std::erase_if(from->entries,
                [key](const DocEntry& other) { return other.key == key; });
}

void UnquoteNumberOrFlag(DocValue* value) {
  if (!value->is_string()) return;
  if (absl::SimpleAtoi(value->text, &value->integer)) {
    value->kind = DocValue::Kind::kInteger;
  } else if (value->text == "true" || value->text == "false") {
    value->kind = DocValue::Kind::kBoolean;
    value->boolean = value->text == "true";
  }
}

// The failure detector was a part of `quorum`.
void MigrateQuorumOptions(DocValue* replication) {
  DocEntry* const quorum = replication->Find("quorum");
  if (quorum == nullptr) return;
  for (const Slice key : {"n", "w", "r", "sloppy", "hints"}) {
    if (DocEntry* const entry = quorum->value.Find(key)) {
      UnquoteNumberOrFlag(&entry->value);
    }
  }
  DocEntry detector{.key = "detector", .span = quorum->span, .value = {}};
  MoveOldEntry(&quorum->value, "detector", &detector.value, "kind");
  MoveOldEntry(&quorum->value, "detector_interval", &detector.value,
               "interval");
  MoveOldEntry(&quorum->value, "detector_timeout", &detector.value, "timeout");
  replication->entries.push_back(std::move(detector));
}

// The delay "auto" is now `gather`, which any other delay turned off.
void MigrateWalDelay(DocValue* wal) {
  const DocEntry* const delay = wal->Find("delay");
  if (delay == nullptr || wal->Find("gather") != nullptr) return;
  DocEntry gather = *delay;
  gather.key = "gather";
  gather.value.kind = DocValue::Kind::kBoolean;
  gather.value.boolean = delay->value.text == "auto";
  if (gather.value.boolean) {
    std::erase_if(wal->entries,
                  [](const DocEntry& entry) { return entry.key == "delay"; });
  }
  wal->entries.push_back(std::move(gather));
}

}  // namespace

void MigrateNodeFile(DocValue* document) {
  // Each of those files has a `model` at the top, and no later file has.
  const DocEntry* const model = document->Find("model");
  if (model == nullptr || document->Find("replication") != nullptr) return;
  DocEntry replication{.key = "replication", .span = model->span, .value = {}};
  for (const Slice key : {"model", "raft", "quorum"}) {
    MoveOldEntry(document, key, &replication.value, key);
  }
  MigrateQuorumOptions(&replication.value);
  document->entries.push_back(std::move(replication));
  if (DocEntry* const wal = document->Find("wal")) MigrateWalDelay(&wal->value);
  DocEntry* const storage = document->Find("storage");
  DocEntry* const scrub =
      storage == nullptr ? nullptr : storage->value.Find("scrub");
  if (scrub != nullptr && scrub->value.text == "0") scrub->value.text = "0B";
}

}  // namespace wringer::daemon
