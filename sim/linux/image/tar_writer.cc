#include "sim/linux/image/tar_writer.h"

#include <fcntl.h>
#include <unistd.h>
#include <zstd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/linux/image/resolve_path.h"

namespace wringer::sim::image {
namespace {

constexpr std::size_t kTarBlock = 512;

// The name and all large values are in the pax header before it.
std::string UstarHeader(char type, mode_t mode, std::size_t size, Slice link) {
  std::string header(kTarBlock, '\0');
  const auto put = [&header](std::size_t at, const std::string& text) {
    header.replace(at, text.size(), text);
  };
  put(0, "pax");
  put(100, absl::StrFormat("%07o", mode & 07777));
  put(108, "0000000");  // user
  put(116, "0000000");  // group
  put(124, absl::StrFormat("%011o", size));
  put(136, "00000000000");  // time
  put(148, "        ");
  header[156] = type;
  put(157, std::string(link.substr(0, 99)));
  put(257, "ustar");
  put(263, "00");
  unsigned sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  put(148, absl::StrFormat("%06o%c", sum, 0));
  return header;
}

// "LENGTH KEY=VALUE\n", where the length includes its own digits.
std::string PaxRecord(Slice key, Slice value) {
  const std::string rest = absl::StrCat(" ", key, "=", value, "\n");
  std::size_t length = rest.size();
  while (length != rest.size() + absl::StrCat(length).size()) ++length;
  return absl::StrCat(length, rest);
}

}  // namespace

TarWriter::TarWriter(const std::string& path, Compression compression)
    : file_(
          ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666)),
      zstd_(compression == Compression::kZstd ? ZSTD_createCCtx() : nullptr,
            ZSTD_freeCCtx) {
  if (!file_.valid()) status_ = absl::ErrnoToStatus(errno, path);
  if (zstd_ == nullptr) return;
  ZSTD_CCtx_setParameter(zstd_.get(), ZSTD_c_checksumFlag, 1);
  compressed_.resize(ZSTD_CStreamOutSize());
}

void TarWriter::Write(Slice bytes, bool is_last) {
  const auto put = [this](Slice out) {
    errno = ENOSPC;  // for a short write
    if (out.empty() ||
        ::write(file_.get(), out.data(), out.size()) == ssize_t(out.size()))
      return;
    status_.Update(absl::ErrnoToStatus(errno, "cannot write the archive"));
  };
  if (!status_.ok()) return;
  if (zstd_ == nullptr) return put(bytes);
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  while (status_.ok()) {
    ZSTD_outBuffer out{compressed_.data(), compressed_.size(), 0};
    const std::size_t left = ZSTD_compressStream2(
        zstd_.get(), &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    if (ZSTD_isError(left) != 0)
      return status_.Update(absl::InternalError(ZSTD_getErrorName(left)));
    put({compressed_.data(), out.pos});
    if (is_last ? left == 0 : in.pos == in.size) return;
  }
}

void TarWriter::WritePadded(Slice bytes) {
  Write(bytes);
  Write(std::string((kTarBlock - bytes.size() % kTarBlock) % kTarBlock, '\0'));
}

void TarWriter::BeginEntry(char type, Slice name, const struct stat& status,
                           Slice link) {
  std::string records = PaxRecord("path", name);
  if (!link.empty()) records += PaxRecord("linkpath", link);
  if (type == '0') records += PaxRecord("size", absl::StrCat(status.st_size));
  if (type != '5') {  // guests do not see the time of a directory
    records +=
        PaxRecord("mtime", absl::StrFormat("%d.%09d", status.st_mtim.tv_sec,
                                           status.st_mtim.tv_nsec));
  }
  WritePadded(UstarHeader('x', 0644, records.size(), "") + records);
  Write(UstarHeader(type, status.st_mode, 0, link));
}

void TarWriter::AddText(const std::string& name, Slice text) {
  struct stat status{};
  status.st_mode = 0644;
  status.st_size = off_t(text.size());
  BeginEntry('0', name, status);
  WritePadded(text);
}

void TarWriter::CopyContents(const std::string& path, std::uint64_t size) {
  constexpr std::uint64_t kChunk = 256 * kTarBlock;
  const guest::Descriptor file(
      path.empty() ? -1 : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!path.empty() && !file.valid())
    return status_.Update(absl::ErrnoToStatus(errno, path));
  for (std::string chunk; size > 0 && status_.ok(); size -= chunk.size()) {
    chunk.resize(std::min(size, kChunk));
    errno = ENODATA;  // if the file has shrunk
    if (file.valid() && ::read(file.get(), chunk.data(), chunk.size()) !=
                            ssize_t(chunk.size())) {
      return status_.Update(absl::ErrnoToStatus(errno, path));
    }
    WritePadded(chunk);
  }
}

void TarWriter::AddFile(const std::string& name, const std::string& path,
                        const struct stat& status, bool with_contents) {
  if (S_ISDIR(status.st_mode)) return BeginEntry('5', name, status);
  if (S_ISLNK(status.st_mode)) {
    return BeginEntry('2', name, status, ReadLinkTarget(path).value_or(""));
  }
  if (!S_ISREG(status.st_mode)) return;
  const auto [first, is_new] =
      hard_link_targets_.try_emplace({status.st_dev, status.st_ino}, name);
  if (!is_new) return BeginEntry('1', name, status, first->second);
  BeginEntry('0', name, status);
  CopyContents(with_contents ? path : "", std::uint64_t(status.st_size));
}

std::uint64_t TarWriter::AddTree(const std::string& name,
                                 const std::string& directory) {
  StringSet children;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(directory, error)) {
    children.insert(entry.path().filename());
  }
  if (error) status_.Update(absl::ErrnoToStatus(error.value(), directory));
  std::uint64_t bytes = 0;
  for (const std::string& child : children) {
    const std::string path = absl::StrCat(directory, "/", child);
    const std::string inner = absl::StrCat(name, "/", child);
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) {
      status_.Update(absl::ErrnoToStatus(errno, path));
    }
    AddFile(inner, path, status, /*with_contents=*/true);
    bytes += S_ISDIR(status.st_mode) ? AddTree(inner, path)
                                     : std::uint64_t(status.st_size);
  }
  return bytes;
}

absl::Status TarWriter::Finish() {
  Write(std::string(2 * kTarBlock, '\0'), /*is_last=*/true);
  return status_;
}

}  // namespace wringer::sim::image
