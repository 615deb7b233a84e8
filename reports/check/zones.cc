#include "reports/check/zones.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "reports/check/facts/value_match.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {

ZoneChecker::ZoneChecker(const HistoryIndex& index)
    : index_(index),
      history_(index.history()),
      cluster_of_(history_.size(), kNone) {}

ZoneVerdict ZoneChecker::Check(KeyId key, OpSpan ops) {
  key_ = key;
  verdict_ = ZoneVerdict{};
  clusters_.clear();
  zones_.clear();
  for (const OpIndex i : ops) {
    const Operation& op = history_.op(i);
    if (op.ObservesVersion() && !op.tag_known) verdict_.applicable = false;
  }
  if (index_.has_duplicate_ids()) verdict_.applicable = false;
  if (!verdict_.applicable) return verdict_;
  MakeClusters(ops);
  AddReaders(ops);
  LinkCompareAndSets();
  BuildChains();
  CompareZones();
  return verdict_;
}

void ZoneChecker::MakeClusters(OpSpan ops) {
  // The initial version was written before the run began.
  clusters_.push_back(
      {.earliest_return = 0, .latest_call = 0, .certainly_existed = true});
  for (const OpIndex i : ops) {
    const Operation& op = history_.op(i);
    if (!op.Writes()) continue;
    Cluster cluster{.writer = i};
    cluster.latest_call = op.call_seq + 1;
    cluster.latest_call_op = i;
    if (op.outcome == Outcome::kOk) {
      cluster.earliest_return = op.return_seq + 1;
      cluster.earliest_return_op = i;
      cluster.certainly_existed = true;
      ++verdict_.clustered_op_count;
    }
    cluster_of_[i] = static_cast<ClusterId>(clusters_.size());
    clusters_.push_back(cluster);
  }
}

ZoneChecker::ClusterId ZoneChecker::ClusterOf(Tag tag) const {
  if (tag == kInitialTag) return 0;
  const OpIndex writer = index_.WriterOf(key_, tag);
  return writer == kNoOp ? kNone : cluster_of_[writer];
}

void ZoneChecker::AddReaders(OpSpan ops) {
  for (const OpIndex i : ops) {
    const Operation& op = history_.op(i);
    if (!op.ObservesVersion()) continue;
    ++verdict_.clustered_op_count;
    const ClusterId id = ClusterOf(op.observed_tag);
    if (id == kNone) {
      RecordConflict({.kind = ConflictKind::kNeverWritten,
                      .time = op.return_seq,
                      .a_write = index_.FindOpById(op.observed_tag),
                      .a_called_op = i});
      continue;
    }
    if (!AddReaderToCluster(i, id)) continue;
    Cluster& cluster = clusters_[id];
    cluster.certainly_existed = true;
    if (op.return_seq + 1 < cluster.earliest_return) {
      cluster.earliest_return = op.return_seq + 1;
      cluster.earliest_return_op = i;
    }
    if (op.call_seq + 1 > cluster.latest_call) {
      cluster.latest_call = op.call_seq + 1;
      cluster.latest_call_op = i;
    }
  }
}

// True if `reader` can have seen the version of cluster `id` (the operations
// that wrote or saw one version; see zones.h). Otherwise records a conflict.
bool ZoneChecker::AddReaderToCluster(OpIndex reader, ClusterId id) {
  const Operation& op = history_.op(reader);
  const OpIndex writer = clusters_[id].writer;
  Conflict conflict{.time = op.return_seq, .a_write = writer};
  conflict.a_called_op = reader;
  if (!ValueMatches(history_, writer, op.found, op.observed_digest)) {
    conflict.kind = ConflictKind::kWrongValue;
  } else if (op.kind == OpKind::kCas && op.observed_tag == op.expected_tag) {
    conflict.kind = ConflictKind::kWrongRefusal;
  } else if (writer != kNoOp && op.return_seq < history_.op(writer).call_seq) {
    conflict.kind = ConflictKind::kFutureRead;
  } else {
    return true;
  }
  RecordConflict(conflict);
  return false;
}

// Links every compare-and-set that certainly took effect to the version that
// it replaced. That version then certainly existed, too.
void ZoneChecker::LinkCompareAndSets() {
  std::vector<ClusterId> work;
  for (ClusterId id = 1; id < clusters_.size(); ++id) {
    if (clusters_[id].certainly_existed) work.push_back(id);
  }
  // Process the writes in order of call. So if two compare-and-sets replaced
  // the same version, the later one is reported.
  absl::c_reverse(work);
  while (!work.empty()) {
    const ClusterId id = work.back();
    work.pop_back();
    if (history_.op(clusters_[id].writer).kind == OpKind::kCas) {
      LinkPredecessor(id, &work);
    }
  }
}

void ZoneChecker::LinkPredecessor(ClusterId id, std::vector<ClusterId>* work) {
  Cluster& cluster = clusters_[id];
  const Operation& cas = history_.op(cluster.writer);
  const ClusterId source_id = ClusterOf(cas.expected_tag);
  Conflict conflict{.time = std::min(cas.return_seq, cluster.earliest_return)};
  conflict.a_called_op = cluster.writer;
  if (source_id == kNone) {
    conflict.kind = ConflictKind::kNeverWritten;
    conflict.a_write = index_.FindOpById(cas.expected_tag);
    RecordConflict(conflict);
    return;
  }
  Cluster& source = clusters_[source_id];
  if (source.successor != kNone) {
    conflict.kind = ConflictKind::kLostUpdate;
    conflict.a_write = source.writer;
    conflict.b_called_op = clusters_[source.successor].writer;
    RecordConflict(conflict);
    return;
  }
  source.successor = id;
  cluster.predecessor = source_id;
  if (source.certainly_existed) return;
  source.certainly_existed = true;
  work->push_back(source_id);
}

void ZoneChecker::BuildChains() {
  for (ClusterId id = 0; id < clusters_.size(); ++id) {
    const Cluster& cluster = clusters_[id];
    if (cluster.certainly_existed && cluster.predecessor == kNone)
      zones_.push_back(WalkChain(id));
  }
  for (ClusterId id = 1; id < clusters_.size(); ++id) {
    Cluster& cluster = clusters_[id];
    if (!cluster.certainly_existed || cluster.in_chain) continue;
    Conflict conflict{.kind = ConflictKind::kCasCycle,
                      .time = cluster.latest_call};
    conflict.a_called_op = cluster.writer;
    conflict.a_write = clusters_[cluster.predecessor].writer;
    RecordConflict(conflict);
    for (ClusterId at = id; !clusters_[at].in_chain;) {
      clusters_[at].in_chain = true;
      at = clusters_[at].predecessor;
    }
  }
}

ZoneChecker::Zone ZoneChecker::WalkChain(ClusterId head) {
  Zone zone;
  for (ClusterId id = head; id != kNone; id = clusters_[id].successor) {
    Cluster& cluster = clusters_[id];
    cluster.in_chain = true;
    // This version must follow all versions before it in the chain.
    if (zone.latest_cluster != kNone &&
        cluster.earliest_return < zone.latest_call) {
      const Zone later{cluster.earliest_return, cluster.latest_call, id, id};
      const Zone earlier{0, zone.latest_call, kNone, zone.latest_cluster};
      RecordOutOfOrder(earlier, later);
    }
    if (cluster.earliest_return < zone.earliest_return ||
        zone.earliest_cluster == kNone) {
      zone.earliest_return = cluster.earliest_return;
      zone.earliest_cluster = id;
    }
    if (cluster.latest_call > zone.latest_call ||
        zone.latest_cluster == kNone) {
      zone.latest_call = cluster.latest_call;
      zone.latest_cluster = id;
    }
  }
  return zone;
}

void ZoneChecker::CompareZones() {
  SortBy(zones_, [](const Zone& a) {
    return std::tie(a.earliest_return, a.earliest_cluster);
  });
  // A zone is "forward" if first < last, and otherwise "backward" (zones.h).
  // `forward` lists the forward zones in order of `first`. furthest[i] is the
  // zone with the greatest `latest_call` among forward[0..i].
  std::vector<std::size_t> forward;
  std::vector<std::size_t> furthest;
  for (std::size_t i = 0; i < zones_.size(); ++i) {
    const Zone& zone = zones_[i];
    if (zone.earliest_return >= zone.latest_call) continue;
    const bool any = !furthest.empty();
    if (any && zone.earliest_return < zones_[furthest.back()].latest_call) {
      RecordOutOfOrder(zones_[furthest.back()], zone);
    }
    const bool further =
        !any || zone.latest_call > zones_[furthest.back()].latest_call;
    furthest.push_back(further ? i : furthest.back());
    forward.push_back(i);
  }
  for (const Zone& zone : zones_) {
    if (zone.earliest_return < zone.latest_call) continue;
    // Only a forward zone that begins before this backward zone can contain it.
    // Among these forward zones, test the one that ends last.
    const auto after = absl::c_partition_point(forward, [&](std::size_t i) {
      return zones_[i].earliest_return < zone.latest_call;
    });
    if (after == forward.begin()) continue;
    const auto at = static_cast<std::size_t>(after - forward.begin()) - 1;
    const Zone& around = zones_[furthest[at]];
    if (zone.earliest_return < around.latest_call)
      RecordOutOfOrder(around, zone);
  }
}

void ZoneChecker::RecordOutOfOrder(const Zone& a, const Zone& b) {
  Conflict conflict{.kind = ConflictKind::kOutOfOrder};
  conflict.within_cas_chain = a.earliest_cluster == kNone;
  conflict.time = std::max(a.earliest_return, b.earliest_return);
  if (!conflict.within_cas_chain) {
    conflict.a_returned_op = clusters_[a.earliest_cluster].earliest_return_op;
  }
  conflict.a_called_op = clusters_[a.latest_cluster].latest_call_op;
  conflict.a_write = clusters_[a.latest_cluster].writer;
  conflict.b_returned_op = clusters_[b.earliest_cluster].earliest_return_op;
  conflict.b_write = clusters_[b.earliest_cluster].writer;
  if (!conflict.within_cas_chain) {
    conflict.b_called_op = clusters_[b.latest_cluster].latest_call_op;
  }
  RecordConflict(conflict);
}

void ZoneChecker::RecordConflict(const Conflict& conflict) {
  ++verdict_.conflict_count;
  if (verdict_.conflict_count == 1 ||
      conflict.time < verdict_.first_conflict.time) {
    verdict_.first_conflict = conflict;
  }
}

}  // namespace wringer::reports
