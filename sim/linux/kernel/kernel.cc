#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {

Kernel::Kernel(SharedKernelState* run, NetworkStack* network, StartLog* log,
               std::unique_ptr<Sandbox> sandbox,
               std::shared_ptr<DataDirectory> data, std::uint64_t key)
    : shared_state_(*run),
      network_(*network),
      start_log_(*log),
      sandbox_(std::move(sandbox)),
      data_directory_(std::move(data)),
      clock_(network->runtime(), &sandbox_->shared_page()),
      started_at_(network->runtime()->Wall()),
      schedule_random_(key, PurposeId("guest.order")),
      entropy_(key, PurposeId("guest.entropy")) {
  shared_state_.kernels.push_back(this);
  runtime()->OnWallClockSet([this] { OnWallClockSet(); });
}

void Kernel::OnWallClockSet() {
  const Nanos back = clock_.OnWallClockSet();
  for (const auto& process : processes_) {
    for (const auto& thread : process->threads) {
      if (!thread->call.follows_wall_clock || !thread->call.deadline) continue;
      *thread->call.deadline += back;
      Wake(*thread);
    }
  }
}

Kernel::~Kernel() {
  stopping_ = true;
  runtime()->OnWallClockSet(nullptr);
  const std::vector<Kernel*> peers = KernelsSharingDisk();
  std::erase(shared_state_.kernels, this);
  data_directory_.reset();
  while (!processes_.empty()) Signal(*processes_.back(), SIGKILL);
  virtual_files_.RemoveClosed();
  runtime()->world()->Cancel(next_turn_event_);
  for (Kernel* peer : peers) {
    peer->WakeLocalThreads(WakeEvent::kResourceReleased);
    peer->ScheduleTurn();
  }
}

std::vector<Kernel*> Kernel::KernelsSharingDisk() const {
  std::vector<Kernel*> peers;
  if (data_directory_.use_count() < 2) return peers;
  for (Kernel* other : shared_state_.kernels) {
    if (other != this && other->data_directory_ == data_directory_)
      peers.push_back(other);
  }
  return peers;
}

std::string Kernel::RandomBytes(std::size_t n) {
  std::string bytes(n, '\0');
  for (char& byte : bytes) byte = char(entropy_.Next());
  return bytes;
}

std::uint64_t Kernel::InodeNumber(const FileKey& key) {
  return inode_numbers_.try_emplace(key, inode_numbers_.size() + 2)
      .first->second;
}

void Kernel::ReportUnsupported(const Process& process, Slice what) {
  ++shared_state_.unsupported_counts[{process.program, std::string(what)}];
}

}  // namespace wringer::sim::guest
