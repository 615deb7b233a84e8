// The part of the config service that decides which members (the replicas of
// the data group) are alive, which may lead, and when to appoint a new primary.
// It knows only the heartbeats that it receives, so it may replace a primary
// that still runs but is cut off. That is safe because the new epoch fences the
// old primary: replicas reject messages of older epochs.
//
// Its state is neither replicated nor durable. The service runs on a Raft
// group, the config group, and each new leader of that group begins with an
// empty controller. The controller produces a ConfigCommand, which takes effect
// only when it is executed (config_state.h).
//
// Failover rule. If no primary has claimed to lead the current epoch for
// `failover_after`, the service appoints an in-sync member with a recent
// heartbeat. It chooses the one with the highest durable log position. A member
// whose durable position went back, or that reports lost data, is no candidate
// until it has caught up.
//
// With semi-synchronous replication, only the primary and
// `required_backup_acks` in-sync backups surely have an acknowledged write. So
// the chosen member might lack it. Three rules prevent this:
//   seal    A primary that is only cut off may continue to accept writes, so
//           positions reported before it stopped prove nothing. So the service
//           first seals the epoch: the next epoch has no primary. Then it
//           compares only members that have stored the new epoch and therefore
//           accept nothing from the old primary. No seal is needed if the
//           primary itself reports that it does not lead any more.
//   count   The service waits for reports from (in-sync members - copies)
//           members. For each acknowledged write, one of them then holds it.
//   floor   Writes of earlier epochs were acknowledged by earlier in-sync sets.
//           Each primary held all of them when it was appointed, but perhaps no
//           other member did. So the log of the next primary must be at least
//           as long as the current primary's log was at its appointment.
// With copies == 0 (asynchronous), acknowledged writes at the end of the log
// may be lost; this replication mode accepts that. If every in-sync backup
// holds every acknowledged write (synchronous), any of them may be appointed.
//
// If the copies are not synced, a power loss of all members may destroy
// acknowledged writes permanently, and these rules would block the failover
// forever. So, as a last resort, the service appoints the member with the
// highest position if three conditions hold: every in-sync member sends
// heartbeats, all have stored the seal (if there is one), and the rules exclude
// them all. Members that report lost data are never appointed this way.
//
// Restore rule. If the service was restored from old copies, a member may
// report an epoch that the service has granted and forgotten. The in-sync set
// then proves nothing. So the service grants no lease and no change of that
// set. When all members report, it seals the epoch with an empty in-sync set,
// because a primary of a forgotten epoch may still lead, or may yet begin to.
// When all members have stored the seal, it appoints the one with the longest
// log. All other members must catch up to be in sync again. The service does
// not notice the restore if all members that know the newer epoch are down, or
// were since promoted by an operator. Acknowledged writes may then be lost. To
// prevent that, the service would have to wait for all members after each of
// its own starts, and one dead member would block the failover.
//
// Lease rule. A primary that claims to lead gets a lease: the service appoints
// no other primary for `lease` from the time of the request. A new controller
// assumes that the previous one granted a lease just before the change.
//
// With `shared_leases`, every in-sync member gets a lease. A former primary
// that stays in sync cannot serve stale reads, because no write commits without
// its acknowledgement. So the service waits for a member's lease to expire only
// before it removes that member from the in-sync set. While it waits, it does
// not renew that lease.
//
// If `phi` is set, the time after which a member counts as silent is not
// `failover_after`, but adapts to its earlier heartbeats
// (engine/failure_detector/phi_estimator.h).
#ifndef WR_ENGINE_CONFIG_SERVICE_FAILOVER_CONTROLLER_H_
#define WR_ENGINE_CONFIG_SERVICE_FAILOVER_CONTROLLER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "engine/config_service/config_messages.h"
#include "engine/config_service/config_state.h"
#include "engine/failure_detector/phi_estimator.h"

namespace wringer::config_service {

struct ConfigServiceOptions {
  std::vector<NodeId> members{};  // ascending
  NodeId first_primary{};
  Nanos failover_after = 500 * kMillisecond;
  // How many in-sync backups must hold a write before it is acknowledged. 0:
  // none.
  std::uint32_t required_backup_acks = 0;
  // Whether every in-sync backup must hold a write before it is acknowledged.
  // Then any of them may become primary.
  bool requires_all_acks = false;
  // Whether replicas acknowledge writes before they are synced, so that a power
  // loss of all replicas may lose them.
  bool acks_before_sync = false;
  // false: only an operator changes the primary.
  bool automatic_failover = true;
  Nanos lease = 0;  // 0: none is granted
  // Every member in sync gets leases, not only the primary (chain replication).
  bool shared_leases = false;
  // Expected interval of the replicas' heartbeats. If `phi` > 0, silence is
  // judged by the phi accrual detector.
  Nanos heartbeat = 50 * kMillisecond;
  std::uint32_t phi = 0;
};

class FailoverController {
 public:
  using View = replication::ClusterView;

  explicit FailoverController(const ConfigServiceOptions& options);

  // Starts with an empty state. Set `successor` if a previous controller may
  // have granted a lease just now.
  void Begin(Nanos now, bool successor);

  // Handles a message from a replica. `view` is the current view. Returns a
  // command to execute, if the message leads to one.
  std::optional<ConfigCommand> OnRequest(Nanos now,
                                         const ConfigRequest& request,
                                         const View& view);
  // Checks for a failover. Call at least every failover_after / 4.
  std::optional<ConfigCommand> OnTick(Nanos now, const View& view);
  // Appoints `primary` at the request of an operator, now or when the current
  // lease has expired (see OnTick). If `in_sync` is empty, the controller
  // chooses the set. Returns false if the rules of config_state.h forbid the
  // appointment. The rules above that choose a candidate do not apply.
  bool Appoint(const View& view, NodeId primary, std::vector<NodeId> in_sync);

  // Whether the sender of `request` gets the lease that it asks for. If so, the
  // controller follows the lease rule (see above) until the lease has expired.
  bool GrantLease(Nanos now, const ConfigRequest& request, const View& view);
  // Call after `command` was executed.
  void OnInstalled(Nanos now, const ConfigCommand& command);

  Nanos lease() const { return options_.lease; }

 private:
  struct Member {
    explicit Member(Nanos heartbeat) : arrivals(heartbeat) {}
    Nanos heard_at = -1;
    // The next four fields are copied from the member's last ConfigRequest.
    Epoch known_epoch;
    Epoch stored_epoch;
    bool acts_as_primary = false;
    LogPosition durable_position;
    Nanos leased_until = -1;  // if leases are shared
    // If the durable position went back, the member has lost acknowledged
    // entries. This is its highest position before the loss.
    LogPosition position_before_loss;
    bool has_lost_entries = false;
    bool reports_lost_data = false;
    failure_detector::PhiEstimator arrivals;
  };
  struct Appointment {
    NodeId primary;
    std::vector<NodeId> in_sync;
  };

  void RecordRequest(Nanos now, const ConfigRequest& request, const View& view);
  // The highest epoch above that of `view` that a member has stored; 0: none.
  // Usually an operator has promoted a replica manually; see also
  // `IsViewOutdated`.
  Epoch HighestUnknownEpoch(const View& view) const;
  // True if a member has stored an epoch that the service granted after `view`
  // and has forgotten (see the restore rule).
  bool IsViewOutdated(const View& view) const;
  // The next step of the restore rule. None if a member is silent, or if the
  // member with the longest log has lost data and the last resort does not
  // apply.
  std::optional<ConfigCommand> NextRestoreStep(Nanos now, const View& view);
  bool IsSilent(Nanos now, Nanos heard_at,
                const failure_detector::PhiEstimator& arrivals) const;
  // True if the primary has stopped, or has never begun to lead its epoch.
  bool IsPrimarySilent(Nanos now) const;
  bool MayLead(NodeId node, Nanos now) const;
  // Whether acknowledged writes are only on some of the in-sync backups, so
  // that the "count" rule is needed.
  bool NeedsCountRule() const {
    return options_.required_backup_acks > 0 && !options_.requires_all_acks;
  }
  // True if the primary knows that it was appointed and reports that it does
  // not lead. Then it has stopped permanently, because no primary resumes an
  // epoch. A primary that does not know yet of its appointment may still begin.
  bool PrimaryHasResigned(Nanos now, const View& view) const;
  // Returns the member to appoint, or kNoNode if no choice is safe yet.
  // `fenced`: consider only members that have stored the current epoch.
  NodeId ChooseCandidate(Nanos now, const View& view, bool fenced) const;
  // Fallback for ChooseCandidate, used when all members were heard from but the
  // rules exclude them all.
  NodeId LastResortCandidate(Nanos now, const View& view, bool fenced) const;
  // True if an unexpired lease forbids the change to `primary` and `in_sync`.
  bool LeaseForbids(Nanos now, const View& view, NodeId primary,
                    const std::vector<NodeId>& in_sync);
  std::optional<ConfigCommand> Propose(Nanos now, NodeId primary,
                                       std::vector<NodeId> in_sync,
                                       const View& view);

  const ConfigServiceOptions options_;
  std::map<NodeId, Member> members_;
  std::optional<Appointment> requested_appointment_;
  Nanos started_at_ = -1;
  // When the primary last claimed to lead the current epoch.
  Nanos primary_seen_at_ = -1;
  failure_detector::PhiEstimator primary_heartbeats_;
  // Whether the primary has claimed to lead this epoch.
  bool epoch_started_ = true;
  // Consecutive earlier epochs that no primary began.
  int unstarted_epochs_ = 0;
  // No other primary may be appointed before this time, by the controller's
  // clock. If leases are shared: no member may leave the in-sync set.
  Nanos leased_until_ = -1;
  // The in-sync set that the controller will install once the leases expire.
  // Members outside this set get no new leases until `pending_in_sync_until_`.
  // If the primary still wants the set, it repeats its request, which extends
  // that time.
  std::vector<NodeId> pending_in_sync_;
  Nanos pending_in_sync_until_ = -1;
};

}  // namespace wringer::config_service

#endif  // WR_ENGINE_CONFIG_SERVICE_FAILOVER_CONTROLLER_H_
