// Small text files of a deployment.
#ifndef WR_ENGINE_DEPLOY_TEXT_FILE_H_
#define WR_ENGINE_DEPLOY_TEXT_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::deploy {

absl::StatusOr<std::string> ReadFile(const std::string& path);
// Replaces the file atomically: readers see the old or the new text, also after
// a power loss. Only the file's owner may read it.
absl::Status ReplaceFile(const std::string& path, Slice text);
// Makes a file or a folder durable.
absl::Status SyncFile(const std::string& path);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_TEXT_FILE_H_
