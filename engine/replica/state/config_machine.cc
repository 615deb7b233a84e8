#include "engine/replica/state/config_machine.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::replica {

using config_service::ConfigCommand;
using config_service::ConfigResult;

absl::Status ConfigMachine::Load(storage::StorageEngine* engine) {
  std::string key;
  MakeDataKey(kViewKey, &key);
  WR_ASSIGN_OR_RETURN(std::optional<std::string> bytes, engine->Get(key));
  stored_view_bytes_ = std::move(bytes).value_or(std::string());
  if (stored_view_bytes_.empty()) {
    view_ = config_service::FirstView(options_.members, options_.first_primary);
    return absl::OkStatus();
  }
  StoredValue held;
  if (!DecodeStored(stored_view_bytes_, &held)) {
    return absl::DataLossError("the stored view cannot be read");
  }
  Reader r(held.value);
  view_ = config_service::DecodeView(r);
  if (r.done()) return absl::OkStatus();
  return absl::DataLossError("the stored view cannot be read");
}

absl::StatusOr<session::Result> ConfigMachine::Execute(
    Slice payload, LogPosition at, storage::WriteBatch* batch,
    StateDigest* delta) {
  ConfigCommand command;
  if (!config_service::DecodeConfigCommand(payload, &command).ok()) {
    return absl::DataLossError(absl::StrCat("log entry ", at.index.value(),
                                            " is not a config command"));
  }
  session::Result result;
  result.position = at;
  const ConfigResult verdict = config_service::Execute(command, &view_);
  if (verdict != ConfigResult::kInstalled) {
    // A late command is normal: another leader's command was executed before
    // it.
    if (verdict == ConfigResult::kStaleEpoch) WR_MARK(kConfigRaceLost);
    return result;
  }
  result.cas_applied = true;
  std::string view;
  Writer w(&view);
  config_service::EncodeView(view_, w);
  w.Flush();
  std::string key;
  MakeDataKey(kViewKey, &key);
  if (!stored_view_bytes_.empty()) delta->Remove(key, stored_view_bytes_);
  EncodeStored({.tombstone = false,
                .tag = OpId(view_.epoch.value()),
                .position = at,
                .value = view},
               &stored_view_bytes_);
  delta->Add(key, stored_view_bytes_);
  batch->Put(key, stored_view_bytes_);
  if (on_installed_) on_installed_(command);
  return result;
}

}  // namespace wringer::replica
