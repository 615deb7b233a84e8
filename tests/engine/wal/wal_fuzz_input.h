// Applies one fuzz input to WAL recovery. Used by the fuzz target and by the
// test that replays the corpus.
//
// If the first byte is even, the rest is the contents of a segment file. If it
// is odd, the rest is a script that edits a small, valid WAL with several
// segments. Each step has five bytes: (file, operation, offset u16, value). A
// fuzzer cannot guess checksums, so only scripts test the code behind the
// checksum.
#ifndef WR_TESTS_ENGINE_WAL_WAL_FUZZ_INPUT_H_
#define WR_TESTS_ENGINE_WAL_WAL_FUZZ_INPUT_H_

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/wal/log_format.h"
#include "engine/wal/recovery.h"
#include "tests/engine/fake_disk.h"

namespace wringer::wal {

inline constexpr char kFuzzDirectory[] = "/wal";

inline std::string FuzzRecord(std::uint64_t n) {
  return "record " + std::to_string(n) + std::string(n % 13, '.');
}

// Three segments of four records. All are sealed and store the durable LSN.
inline std::unique_ptr<fakes::FakeDisk> FuzzBase() {
  auto disk = std::make_unique<fakes::FakeDisk>();
  WR_CHECK(disk->MakeDirectory(kFuzzDirectory).ok());
  Lsn lsn;
  for (std::uint64_t s = 1; s <= 3; ++s) {
    const SegmentNumber number{s};
    const SegmentIdentity identity(WalId{77}, number);
    std::string bytes = EncodeSegmentHeader({WalId{77}, number, lsn, lsn});
    for (std::uint64_t r = 0; r < 4; ++r) {
      const std::uint64_t at = bytes.size();
      EncodeFramedRecord(identity, {.file_offset = at}, FuzzRecord(4 * s + r),
                         Slice(), &bytes);
      lsn += bytes.size() - at;
    }
    if (s < 3) {
      EncodeFramedRecord(
          identity, {.file_offset = bytes.size(), .type = RecordType::kSeal},
          std::string(8, '\0'), Slice(), &bytes);
    }
    disk->SetContents(
        std::string(kFuzzDirectory) + "/" + SegmentFileName(number), bytes);
  }
  return disk;
}

inline void FuzzEdit(fakes::FakeDisk* disk, Slice step) {
  const auto files = disk->Files();
  if (files.empty()) return;
  const auto byte = [&](std::size_t i) {
    return static_cast<std::uint8_t>(step[i]);
  };
  const std::string path = files[byte(0) % files.size()];
  std::string bytes = disk->Contents(path);
  // Most of a small segment is its header, so direct small offsets to the
  // records.
  std::uint64_t at = byte(2) + 256u * byte(3);
  if (at >= 64) at += kSegmentHeaderBytes - 64;
  at = std::min<std::uint64_t>(at, bytes.size());
  switch (byte(1) % 6) {
    case 0:
      if (at < bytes.size()) bytes[at] = static_cast<char>(byte(4));
      break;
    case 1:
      bytes.resize(at);
      break;
    case 2:
      bytes.insert(at, byte(4), '\0');
      break;
    case 3:
      bytes.erase(at, byte(4));
      break;
    case 4:
      bytes += bytes.substr(at, byte(4));
      break;
    case 5:
      disk->Erase(path);
      return;
  }
  disk->SetContents(path, bytes);
}

// Checks that records are in order and were written, and that damaged ranges
// are valid.
class FuzzSink : public RecordSink {
 public:
  explicit FuzzSink(bool only_ours) : only_ours_(only_ours) {}
  void OnRecord(const RecordLocation& place, Slice payload) override {
    WR_CHECK(place.end > last_);
    last_ = place.end;
    records.emplace_back(payload.data(), payload.size());
    if (!only_ours_) return;
    while (next_ < 16 && FuzzRecord(next_) != records.back()) ++next_;
    WR_CHECK_MSG(next_ < 16,
                 "a record that was never written: " + records.back());
    ++next_;
  }
  void OnCorruption(const Corruption& corruption) override {
    WR_CHECK(corruption.begin <= corruption.end);
  }
  std::vector<std::string> records;

 private:
  const bool only_ours_;
  std::uint64_t next_ = 4;
  Lsn last_;
};

inline void RunWalFuzzInput(Slice input) {
  if (input.empty()) return;
  const bool script = (input[0] & 1) != 0;
  input.remove_prefix(1);
  std::unique_ptr<fakes::FakeDisk> disk;
  if (script) {
    disk = FuzzBase();
    for (; input.size() >= 5; input.remove_prefix(5)) {
      FuzzEdit(disk.get(), input.substr(0, 5));
    }
  } else {
    disk = std::make_unique<fakes::FakeDisk>();
    WR_CHECK(disk->MakeDirectory(kFuzzDirectory).ok());
    disk->SetContents("/wal/wal-00000001.seg",
                      std::string(input.data(), input.size()));
  }
  // Recover, repair, recover again: the second recovery must find the same
  // records and no torn tail.
  FuzzSink first(script), second(script);
  const auto found = RecoverWal(disk.get(), kFuzzDirectory, std::nullopt,
                                TailPolicy::kRewrite, &first);
  WR_CHECK(found.ok());
  WR_CHECK(RepairWal(disk.get(), kFuzzDirectory, *found).ok());
  const auto again = RecoverWal(disk.get(), kFuzzDirectory, std::nullopt,
                                TailPolicy::kRewrite, &second);
  WR_CHECK(again.ok());
  WR_CHECK(first.records == second.records);
  WR_CHECK(again->torn_bytes == 0);
  WR_CHECK(again->end == found->end);
}

}  // namespace wringer::wal

#endif  // WR_TESTS_ENGINE_WAL_WAL_FUZZ_INPUT_H_
