// disk-full, io-error, io-hang, slow-disk, bit-rot, bad-sector, lost-write,
// misdirected-read, ignored-sync: faults of the node's disk, which outlives the
// node's crashes. One DiskFault object is one fault on one node.
//
// A call that hangs never returns while its process lives, and a file system
// that turned read-only stays so until it is mounted again. So when such a
// fault ends, the node is restarted, as an operator would do.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/counted.h"
#include "engine/base/random.h"
#include "sim/world/core/rounded_time.h"
#include "sim/world/fault/injector.h"
#include "sim/world/fault/node_disk.h"

namespace wringer::sim {
namespace {

// The part of a path that identifies its class of files; see engine/log_store
// for the layout.
std::string PathSelectorOf(const FaultSpec& fault) {
  if (!fault.path.empty()) return fault.path;
  switch (fault.files) {
    case FileClass::kWal:
      return "/log/wal";
    case FileClass::kStorage:
      return "/data";
    case FileClass::kMeta:
      return "/log/meta";
    case FileClass::kAny:
      break;
  }
  return "";
}

// A fault on the disk of one node. It begins in the constructor.
class DiskFault {
 public:
  virtual ~DiskFault() = default;
  virtual void End() {}
  virtual FaultEffect effect() const = 0;
  virtual bool needs_restart() const { return false; }
  // True if it hit a request, although that may have had no effect.
  virtual bool hit_request() const { return false; }
};

FaultEffect EffectOf(std::uint64_t count, std::string text) {
  FaultEffect effect;
  effect.count = count;
  effect.text = std::move(text);
  return effect;
}

// How much a counter of the disk has grown during a fault.
class CounterDelta {
 public:
  using Counter = std::function<std::uint64_t()>;
  explicit CounterDelta(Counter counter)
      : counter_(std::move(counter)), from_(counter_()) {}
  void Stop() { until_ = counter_(); }
  std::uint64_t value() const { return until_.value_or(counter_()) - from_; }

 private:
  Counter counter_;
  std::uint64_t from_;
  std::optional<std::uint64_t> until_;
};

class DiskFull : public DiskFault {
 public:
  DiskFull(const FaultSpec& fault, NodeDisk* disk)
      : disk_(disk),
        failed_([disk] { return disk->disk().stats().no_space_errors; }) {
    condition_.spare_bytes = fault.spare;
    disk_->AddCondition(&condition_);
  }
  void End() override {
    failed_.Stop();
    disk_->RemoveCondition(&condition_);
  }
  FaultEffect effect() const override {
    const std::uint64_t failed = failed_.value();
    return EffectOf(failed, absl::StrCat(Pluralize(failed, "syscall"),
                                         " failed with ENOSPC"));
  }

 private:
  NodeDisk* disk_;
  DiskCondition condition_;
  CounterDelta failed_;
};

class SlowDisk : public DiskFault {
 public:
  SlowDisk(const FaultSpec& fault, NodeDisk* disk)
      : disk_(disk),
        slowed_([disk] { return disk->disk().device().requests_slowed(); }),
        delay_([disk] {
          return std::uint64_t(disk->disk().device().delay_total());
        }) {
    condition_.slowdown_factor = fault.factor;
    disk_->AddCondition(&condition_);
  }
  void End() override {
    slowed_.Stop();
    delay_.Stop();
    disk_->RemoveCondition(&condition_);
    // The device may also be busy with work that the fault did not slow. So
    // count at most the delay that the fault caused.
    lingered_for_ = std::min(disk_->disk().busy_for(), Nanos(delay_.value()));
  }
  FaultEffect effect() const override {
    const std::uint64_t slowed = slowed_.value();
    FaultEffect effect = EffectOf(
        slowed, absl::StrCat(Pluralize(slowed, "request"), " slowed by ",
                             RoundedTime(Nanos(delay_.value())), " in total"));
    effect.lingered_for = lingered_for_;
    return effect;
  }

 private:
  NodeDisk* disk_;
  DiskCondition condition_;
  CounterDelta slowed_;
  CounterDelta delay_;
  Nanos lingered_for_ = 0;
};

class IgnoredSync : public DiskFault {
 public:
  explicit IgnoredSync(NodeDisk* disk)
      : disk_(disk),
        ignored_([disk] { return disk->disk().stats().syncs_ignored; }),
        lost_([disk] { return disk->lost_synced_count(); }) {
    condition_.ignores_syncs = true;
    disk_->AddCondition(&condition_);
  }
  void End() override {
    ignored_.Stop();
    disk_->RemoveCondition(&condition_);
  }
  FaultEffect effect() const override {
    const std::uint64_t ignored = ignored_.value();
    FaultEffect effect =
        EffectOf(ignored, absl::StrCat(Pluralize(ignored, "sync"), " ignored"));
    effect.silent_losses = lost_.value();  // counted at a later crash
    effect.mask_reason = "nothing was synced";
    if (effect.silent_losses > 0) {
      absl::StrAppend(&effect.text, ", so a later crash lost ",
                      Pluralize(effect.silent_losses, "write"));
    }
    return effect;
  }

 private:
  NodeDisk* disk_;
  DiskCondition condition_;
  CounterDelta ignored_;
  CounterDelta lost_;
};

// io-error, io-hang
class FailingCalls : public DiskFault {
 public:
  FailingCalls(const FaultSpec& fault, NodeDisk* disk)
      : disk_(&disk->disk()), hangs_(fault.kind == FaultKind::kIoHang) {
    const std::pair<bool, DiskOp> calls[] = {
        {fault.on.read, DiskOp::kRead},
        {fault.on.write, DiskOp::kWrite},
        {fault.on.sync, DiskOp::kSync},
        {fault.on.names, DiskOp::kMetadata},
        {fault.on.journal, DiskOp::kJournal},
        {fault.on.write_back, DiskOp::kWriteBack},
        {fault.on.lookup, DiskOp::kLookup}};
    for (const auto& [wanted, op] : calls) {
      if (!wanted) continue;
      IoFault rule;
      rule.op = op;
      rule.path = PathSelectorOf(fault);
      rule.hangs = hangs_;
      rule.forces_write_back = op == DiskOp::kWriteBack;
      rule.count = hangs_ ? 0 : fault.errors;
      const bool read = op == DiskOp::kRead || op == DiskOp::kLookup;
      if (!hangs_) rule.on_fired = [disk, read] { disk->on_error(read); };
      rules_.push_back(disk_->AddFault(std::move(rule)));
      if (op == DiskOp::kJournal) journal_ = rules_.back();
    }
  }
  void End() override {
    turned_read_only_ = TurnedReadOnly();
    for (const IoFaultId rule : rules_) disk_->RemoveFault(rule);
  }
  bool needs_restart() const override {
    return TurnedReadOnly() || (hangs_ && Count().fired > 0);
  }
  FaultEffect effect() const override {
    const FaultCount calls = Count();
    FaultEffect effect = EffectOf(
        calls.fired,
        absl::StrCat(
            Pluralize(calls.fired, "syscall"),
            hangs_ ? " never returned" : " failed",
            TurnedReadOnly() ? ", and the file system became read-only" : ""));
    if (calls.matched == 0) effect.mask_reason = "no matching syscall was made";
    return effect;
  }

 private:
  // The file system stays read-only until a restart mounts it again.
  bool TurnedReadOnly() const {
    return !hangs_ && journal_ && disk_->fault_count(*journal_).fired > 0 &&
           turned_read_only_.value_or(disk_->read_only());
  }
  FaultCount Count() const {
    FaultCount sum;
    for (const IoFaultId rule : rules_) {
      sum.matched += disk_->fault_count(rule).matched;
      sum.fired += disk_->fault_count(rule).fired;
    }
    return sum;
  }

  SimDisk* disk_;
  const bool hangs_;
  std::vector<IoFaultId> rules_;
  std::optional<IoFaultId> journal_;  // the rule for commits of the journal
  std::optional<bool> turned_read_only_;
};

class LostWrite : public DiskFault {
 public:
  LostWrite(const FaultSpec& fault, NodeDisk* disk) : disk_(disk) {
    IoFault rule;
    rule.op = fault.misdirected ? DiskOp::kMisdirect : DiskOp::kLoseWrite;
    rule.path = PathSelectorOf(fault);
    rule.count = fault.writes;
    rule_ = disk->disk().AddFault(std::move(rule));
  }
  void End() override { disk_->disk().RemoveFault(rule_); }
  bool hit_request() const override {
    return disk_->disk().write_losses(rule_).lost > 0;
  }
  // A lost write does not count as an effect if a later write replaced its
  // data.
  FaultEffect effect() const override {
    const WriteLosses losses = disk_->disk().write_losses(rule_);
    const std::uint64_t repaired = losses.lost - losses.unrepaired;
    FaultEffect effect =
        EffectOf(losses.unrepaired + losses.overwritten,
                 absl::StrCat(Pluralize(losses.unrepaired, "write"), " lost"));
    effect.silent_losses = disk_->SilentLossesOf(rule_);
    effect.mask_reason = losses.lost == 0
                             ? "nothing was written"
                             : absl::StrCat(Pluralize(losses.lost, "write"),
                                            " lost, but later overwritten");
    if (repaired > 0) {
      absl::StrAppend(&effect.text, ", ", repaired,
                      " more lost but later overwritten");
    }
    if (losses.overwritten > 0) {
      absl::StrAppend(&effect.text, ", ",
                      Pluralize(losses.overwritten, "other page"),
                      " overwritten");
    }
    return effect;
  }

 private:
  NodeDisk* disk_;
  IoFaultId rule_;
};

class MisdirectedRead : public DiskFault {
 public:
  MisdirectedRead(const FaultSpec& fault, NodeDisk* disk) : disk_(disk) {
    IoFault rule;
    rule.op = DiskOp::kMisdirectRead;
    rule.path = PathSelectorOf(fault);
    rule.count = fault.reads;
    rule.sticky = fault.sticky;
    rule_ = disk->disk().AddFault(std::move(rule));
    disk->ExpectMisreads(rule_, fault.reads == 1 && !fault.sticky);
  }
  void End() override { disk_->disk().RemoveFault(rule_); }
  bool hit_request() const override {
    return disk_->disk().fault_count(rule_).matched > 0;
  }
  // Reads may return wrong bytes even after the fault has ended, from the page
  // cache or from the media.
  FaultEffect effect() const override {
    const std::uint64_t wrong = disk_->disk().corrupt_reads(rule_);
    FaultEffect effect = EffectOf(
        wrong, absl::StrCat(Pluralize(wrong, "read"), " returned wrong data"));
    effect.silent_losses = disk_->SilentLossesOf(rule_);
    effect.mask_reason = hit_request() ? "the wrong data was never used"
                                       : "nothing was read from the disk";
    return effect;
  }

 private:
  NodeDisk* disk_;
  IoFaultId rule_;
};

// bit-rot, bad-sector: the bytes stay damaged until they are rewritten.
class CorruptionFault : public DiskFault {
 public:
  explicit CorruptionFault(FaultEffect effect) : effect_(std::move(effect)) {}
  FaultEffect effect() const override { return effect_; }

  // Null if there is nothing to damage.
  static std::unique_ptr<DiskFault> New(const FaultSpec& fault, NodeDisk* disk,
                                        std::uint64_t key) {
    const IoFaultId id(key);
    RandomDraw draw(key, 0);
    const std::string files = PathSelectorOf(fault);
    const bool rots = fault.kind == FaultKind::kBitRot;
    const std::uint64_t bits =
        !rots
            ? 0
            : fault.bits.low + draw.Below(fault.bits.high - fault.bits.low + 1);
    const MediaReport hit =
        rots ? disk->disk().FlipRandomBits(files, bits, id, draw.Next())
             : disk->disk().BreakRandomSector(files, id, draw.Next());
    if (!hit.effective) return nullptr;
    const DetectableLoss place{
        .fault = id, .path = hit.path, .offset = hit.offset};
    rots ? disk->NoteFlippedBits(place) : disk->NoteBrokenSector(place);
    const std::string where = absl::StrCat(hit.path, " at ", hit.offset);
    return std::make_unique<CorruptionFault>(EffectOf(
        rots ? hit.bits : 1,
        rots ? absl::StrCat(Pluralize(hit.bits, "bit"), " flipped in ", where)
             : absl::StrCat("unreadable sector in ", where)));
  }

 private:
  FaultEffect effect_;
};

std::unique_ptr<DiskFault> StartDiskFault(NodeDisk* disk,
                                          const FaultSpec& fault,
                                          std::uint64_t key) {
  switch (fault.kind) {
    case FaultKind::kDiskFull:
      return std::make_unique<DiskFull>(fault, disk);
    case FaultKind::kSlowDisk:
      return std::make_unique<SlowDisk>(fault, disk);
    case FaultKind::kIgnoredSync:
      return std::make_unique<IgnoredSync>(disk);
    case FaultKind::kIoError:
    case FaultKind::kIoHang:
      return std::make_unique<FailingCalls>(fault, disk);
    case FaultKind::kLostWrite:
      return std::make_unique<LostWrite>(fault, disk);
    case FaultKind::kMisdirectedRead:
      return std::make_unique<MisdirectedRead>(fault, disk);
    case FaultKind::kBitRot:
    case FaultKind::kBadSector:
      return CorruptionFault::New(fault, disk, key);
    default:
      WR_CHECK_MSG(false, "no fault of a disk");
      return nullptr;
  }
}

class DiskInjector : public Injector {
 public:
  explicit DiskInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    for (const NodeId node : context_.fault->nodes) {
      NodeDisk* const disk = context_.cluster->Disk(node);
      std::unique_ptr<DiskFault> fault;
      if (disk != nullptr) {
        fault =
            StartDiskFault(disk, context_.fault->pinned,
                           RandomKey(context_.random_key,
                                     PurposeId("fault.disk"), node.value()));
      }
      if (fault == nullptr) {
        RecordMaskReason(node, " had no matching data");
      } else {
        hit_.push_back({node, std::move(fault)});
      }
    }
  }

  void End() override {
    FaultTarget& cluster = *context_.cluster;
    for (const auto& [node, fault] : hit_) {
      fault->End();
      if (!cluster.Up(node)) {
        cluster.Disk(node)->NotifyDataLoss();
      } else if (fault->needs_restart()) {
        cluster.Kill(node, CrashType::kProcess, {});
        cluster.Restart(node);
      }
    }
  }

  FaultEffect effect() const override {
    FaultEffect all;
    all.mask_reason = mask_reason_;
    for (const auto& [node, fault] : hit_) {
      const FaultEffect one = fault->effect();
      all.count += one.count;
      all.silent_losses += one.silent_losses;
      all.lingered_for = std::max(all.lingered_for, one.lingered_for);
      if (one.count == 0) {
        if (all.mask_reason.empty()) all.mask_reason = one.mask_reason;
        const DiskStats& use = context_.cluster->Disk(node)->disk().stats();
        if (all.mask_reason.empty() &&
            use.reads + use.writes + use.syncs == 0) {
          all.mask_reason =
              absl::StrCat(NodeName(node), " does not use its disk");
        }
        continue;
      }
      absl::StrAppend(&all.text, all.text.empty() ? "" : "; ",
                      hit_.size() > 1 ? NodeName(node) + ": " : "", one.text);
    }
    return all;
  }

  bool happened() const override {
    return Injector::happened() || absl::c_any_of(hit_, [](const auto& hit) {
             return hit.second->hit_request();
           });
  }

 private:
  InjectorContext context_;
  std::vector<std::pair<NodeId, std::unique_ptr<DiskFault>>> hit_;
};

}  // namespace

std::unique_ptr<Injector> NewDiskInjector(const InjectorContext& context) {
  return std::make_unique<DiskInjector>(context);
}

}  // namespace wringer::sim
