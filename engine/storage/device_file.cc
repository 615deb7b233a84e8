#include "engine/storage/device_file.h"

namespace wringer::storage {

absl::StatusOr<std::unique_ptr<DeviceFile>> DeviceFile::Open(
    env::FileSystem* files, Slice path) {
  auto opened = files->Open(path, {.read_only = true, .direct = true});
  const bool direct = !absl::IsInvalidArgument(opened.status());
  if (!direct) opened = files->Open(path, {.read_only = true});
  WR_RETURN_IF_ERROR(opened.status());
  return std::unique_ptr<DeviceFile>(
      new DeviceFile(*std::move(opened), direct));
}

absl::Status DeviceFile::ReadAt(std::uint64_t offset, std::size_t n,
                                std::string* out) {
  if (direct_) return ReadDirect(file_.get(), offset, n, out);
  file_->Advise(env::Advice::kDontNeed);
  return file_->ReadAt(offset, n, out);
}

absl::Status ReadDirect(env::File* file, std::uint64_t offset, std::size_t n,
                        std::string* out) {
  constexpr std::uint64_t kAlignment = 4 << 10;
  const std::uint64_t begin = offset / kAlignment * kAlignment;
  const std::uint64_t end =
      (offset + n + kAlignment - 1) / kAlignment * kAlignment;
  WR_RETURN_IF_ERROR(file->ReadAt(begin, end - begin, out));
  out->erase(0, offset - begin);
  if (out->size() > n) out->resize(n);
  return absl::OkStatus();
}

}  // namespace wringer::storage
