// A file system that loses power at its n-th changing call: in the middle of
// the request or after it. Later calls fail and do not reach the disk.
#ifndef WR_TESTS_SIM_WORLD_DISK_CRASHING_FILES_H_
#define WR_TESTS_SIM_WORLD_DISK_CRASHING_FILES_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/env/file_system.h"
#include "sim/world/disk/untimed_disk.h"

namespace wringer::sim {

// Where the power is lost.
struct CrashPoint {
  std::uint64_t call = 0;   // the n-th changing call; 0: never
  bool of_syncs = false;    // count syncs only
  bool in_request = false;  // while the device works on the request, if it does
  std::uint64_t key = 0;    // chooses what survives
};

class PowerSwitch {
 public:
  explicit PowerSwitch(UntimedDisk* disk) : disk_(disk) {
    disk->set_on_wait(
        [](void* self) {
          auto* const power = static_cast<PowerSwitch*>(self);
          if (power->in_request_) power->Cut();
        },
        this);
  }
  ~PowerSwitch() { disk_->set_on_wait(nullptr, nullptr); }
  PowerSwitch(const PowerSwitch&) = delete;
  PowerSwitch& operator=(const PowerSwitch&) = delete;

  void On(const CrashPoint& point) {
    point_ = point;
    calls_ = syncs_ = 0;
    off_ = false;
  }
  void Cut() {
    if (std::exchange(off_, true)) return;
    disk_->disk().PowerLoss({.random_key = point_.key});
  }
  absl::Status Change(absl::FunctionRef<absl::Status()> call) {
    return Carry(call, ++calls_ == point_.call && !point_.of_syncs);
  }
  absl::Status Sync(absl::FunctionRef<absl::Status()> call) {
    ++calls_;
    const bool last = ++syncs_ == point_.call && point_.of_syncs;
    return Carry(call, last || (calls_ == point_.call && !point_.of_syncs));
  }
  absl::Status Look(absl::FunctionRef<absl::Status()> call) const {
    return off_ ? Off() : call();
  }
  std::uint64_t calls() const { return calls_; }
  std::uint64_t syncs() const { return syncs_; }

 private:
  absl::Status Carry(absl::FunctionRef<absl::Status()> call, bool last) {
    if (off_) return Off();
    if (!last) return call();
    in_request_ = point_.in_request;
    call().IgnoreError();
    in_request_ = false;
    Cut();
    return Off();
  }
  static absl::Status Off() { return absl::UnavailableError("no power"); }

  UntimedDisk* const disk_;
  CrashPoint point_;
  std::uint64_t calls_ = 0;
  std::uint64_t syncs_ = 0;
  bool off_ = false;
  bool in_request_ = false;
};

class CrashingFile final : public env::File {
 public:
  CrashingFile(std::unique_ptr<env::File> file, PowerSwitch* power)
      : file_(std::move(file)), power_(power) {}
  absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                      std::string* out) override {
    return power_->Look([&] { return file_->ReadAt(offset, n, out); });
  }
  absl::Status WriteAt(std::uint64_t offset, Slice bytes) override {
    return power_->Change([&] { return file_->WriteAt(offset, bytes); });
  }
  absl::Status Truncate(std::uint64_t size) override {
    return power_->Change([&] { return file_->Truncate(size); });
  }
  absl::Status Allocate(std::uint64_t size) override {
    return power_->Change([&] { return file_->Allocate(size); });
  }
  absl::Status Sync() override {
    return power_->Sync([&] { return file_->Sync(); });
  }
  absl::Status DataSync() override {
    return power_->Sync([&] { return file_->DataSync(); });
  }
  std::uint64_t Size() const override { return file_->Size(); }
  void Advise(env::Advice advice) override { file_->Advise(advice); }

 private:
  const std::unique_ptr<env::File> file_;
  PowerSwitch* const power_;
};

class CrashingFiles final : public env::FileSystem {
 public:
  CrashingFiles(std::unique_ptr<env::FileSystem> files, PowerSwitch* power)
      : files_(std::move(files)), power_(power) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override {
    std::unique_ptr<env::File> file;
    const auto open = [&] {
      auto opened = files_->Open(path, options);
      if (opened.ok()) file = *std::move(opened);
      return opened.status();
    };
    const absl::Status status =
        options.create ? power_->Change(open) : power_->Look(open);
    if (!status.ok()) return status;
    return std::make_unique<CrashingFile>(std::move(file), power_);
  }
  absl::Status Remove(Slice path) override {
    return power_->Change([&] { return files_->Remove(path); });
  }
  absl::Status Rename(Slice from, Slice to) override {
    return power_->Change([&] { return files_->Rename(from, to); });
  }
  absl::Status Link(Slice from, Slice to) override {
    return power_->Change([&] { return files_->Link(from, to); });
  }
  absl::Status MakeDirectory(Slice path) override {
    return power_->Change([&] { return files_->MakeDirectory(path); });
  }
  absl::StatusOr<std::vector<std::string>> List(Slice path) override {
    return files_->List(path);
  }
  absl::StatusOr<env::FileStat> Stat(Slice path) override {
    absl::StatusOr<env::FileStat> stat;
    const absl::Status status = power_->Look([&] {
      stat = files_->Stat(path);
      return stat.status();
    });
    if (!status.ok()) return status;
    return stat;
  }
  absl::Status SyncDirectory(Slice path) override {
    return power_->Sync([&] { return files_->SyncDirectory(path); });
  }
  std::uint64_t FreeBytes() const override { return files_->FreeBytes(); }
  env::DeviceInfo Device() const override { return files_->Device(); }

 private:
  const std::unique_ptr<env::FileSystem> files_;
  PowerSwitch* const power_;
};

}  // namespace wringer::sim

#endif  // WR_TESTS_SIM_WORLD_DISK_CRASHING_FILES_H_
