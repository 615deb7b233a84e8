#include "reports/render/perfetto.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <protozero/pbf_writer.hpp>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

// Protobuf field numbers of Perfetto's trace format, one namespace per message.
namespace trace {
constexpr protozero::pbf_tag_type kPacket = 1;
}
namespace packet {
constexpr protozero::pbf_tag_type kTimestamp = 8;
constexpr protozero::pbf_tag_type kSequence = 10;
constexpr protozero::pbf_tag_type kTrackEvent = 11;
constexpr protozero::pbf_tag_type kTrackDescriptor = 60;
}  // namespace packet
namespace track {
constexpr protozero::pbf_tag_type kUuid = 1;
constexpr protozero::pbf_tag_type kName = 2;
constexpr protozero::pbf_tag_type kParent = 5;
constexpr protozero::pbf_tag_type kCounter = 8;
constexpr protozero::pbf_tag_type kUnitName = 6;  // CounterDescriptor field
}  // namespace track
namespace event {
constexpr protozero::pbf_tag_type kAnnotation = 4;
constexpr protozero::pbf_tag_type kType = 9;
constexpr protozero::pbf_tag_type kTrack = 11;
constexpr protozero::pbf_tag_type kName = 23;
constexpr protozero::pbf_tag_type kCounterValue = 30;
constexpr protozero::pbf_tag_type kFlow = 47;
constexpr protozero::pbf_tag_type kFlowEnd = 48;
}  // namespace event
namespace annotation {
constexpr protozero::pbf_tag_type kText = 6;
constexpr protozero::pbf_tag_type kName = 10;
}  // namespace annotation

enum EventType : std::int32_t {
  kBegin = 1,
  kEnd = 2,
  kInstant = 3,
  kCount = 4
};

using Notes = std::vector<std::pair<std::string, std::string>>;

class Writer {
 public:
  std::uint64_t Track(std::uint64_t parent, const std::string& name,
                      const char* unit = nullptr) {
    ++tracks_;
    protozero::pbf_writer packet(trace_, trace::kPacket);
    packet.add_uint32(packet::kSequence, kOnlySequence);
    protozero::pbf_writer track(packet, packet::kTrackDescriptor);
    track.add_uint64(track::kUuid, tracks_);
    track.add_string(track::kName, name);
    if (parent != 0) track.add_uint64(track::kParent, parent);
    if (unit != nullptr) {
      protozero::pbf_writer counter(track, track::kCounter);
      counter.add_string(track::kUnitName, unit);
    }
    return tracks_;
  }

  void Slice(std::uint64_t track, std::int64_t from_ns, std::int64_t to_ns,
             const std::string& name, const Notes& notes = {}) {
    Event(track, from_ns, kBegin, [&](protozero::pbf_writer& event) {
      event.add_string(event::kName, name);
      for (const auto& [key, value] : notes) {
        if (value.empty()) continue;
        protozero::pbf_writer note(event, event::kAnnotation);
        note.add_string(annotation::kName, key);
        note.add_string(annotation::kText, value);
      }
    });
    Event(track, std::max(from_ns, to_ns), kEnd, [](protozero::pbf_writer&) {});
  }

  void Count(std::uint64_t track, std::int64_t at_ns, std::int64_t value) {
    Event(track, at_ns, kCount, [&](protozero::pbf_writer& event) {
      event.add_int64(event::kCounterValue, value);
    });
  }

  // `flow` connects the two ends of a message with an arrow.
  void Message(std::uint64_t track, std::int64_t at_ns, const std::string& name,
               std::uint64_t flow, bool arrives) {
    Event(track, at_ns, kInstant, [&](protozero::pbf_writer& event) {
      event.add_string(event::kName, name);
      event.add_fixed64(arrives ? event::kFlowEnd : event::kFlow, flow);
    });
  }

  std::string Take() { return std::move(bytes_); }

 private:
  // Perfetto requires a sequence id for each writer; there is only one writer.
  static constexpr std::uint32_t kOnlySequence = 1;

  template <typename Fill>
  void Event(std::uint64_t track, std::int64_t at_ns, EventType type,
             const Fill& fill) {
    protozero::pbf_writer packet(trace_, trace::kPacket);
    // Boot and preload have negative times, which a trace cannot hold.
    at_ns = std::max<std::int64_t>(0, at_ns);
    packet.add_uint64(packet::kTimestamp, static_cast<std::uint64_t>(at_ns));
    packet.add_uint32(packet::kSequence, kOnlySequence);
    protozero::pbf_writer event(packet, packet::kTrackEvent);
    event.add_enum(event::kType, type);
    event.add_uint64(event::kTrack, track);
    fill(event);
  }

  std::string bytes_;
  protozero::pbf_writer trace_{bytes_};
  std::uint64_t tracks_ = 0;
};

std::string NameOf(const RunReport& report, const ReportOperation& op) {
  static constexpr const char* kKinds[] = {"get", "put", "delete", "cas"};
  if (op.many_keys) return report.call_texts[op.key].label;
  const std::string& key = report.keys[op.key];
  if (op.refused) return absl::StrCat("cas ", key, ": refused");
  if (op.kind != ReportOperation::kGet) {
    return absl::StrCat(kKinds[op.kind], " ", key, " v", op.id);
  }
  return op.outcome != ReportOperation::kOk ? absl::StrCat("get ", key)
         : op.seen == 0 ? absl::StrCat("get ", key, ": not found")
                        : absl::StrCat("get ", key, ": v", op.seen);
}

// The names are in the order of SceneMessage::Kind.
const char* NameOf(SceneMessage::Kind kind) {
  static constexpr const char* kNames[] = {
      "message",        "heartbeat", "entries",      "acknowledgement",
      "rejection",      "request",   "response",     "refusal",
      "vote request",   "vote",      "refused vote", "snapshot",
      "write",          "stored",    "read",         "value",
      "config message", "shard move"};
  return kNames[kind];
}

void WriteFaults(const RunReport& report, Writer* out) {
  const std::uint64_t group = out->Track(0, "faults");
  for (const ReportFault& fault : report.faults) {
    if (!fault.fired()) continue;
    out->Slice(out->Track(group, fault.id), fault.from_ns, fault.to_ns,
               absl::StrCat(fault.kind, " ", fault.target),
               {{"effect", fault.effective() ? fault.effect : fault.masked}});
  }
}

void WriteNodes(const RunReport& report, Writer* out) {
  const std::uint64_t group = out->Track(0, "nodes");
  std::vector<std::uint64_t> roles;
  std::vector<std::uint64_t> messages;
  for (const std::string& node : report.nodes) {
    roles.push_back(out->Track(group, node));
    messages.push_back(out->Track(roles.back(), node + " messages"));
  }
  for (const ReportRole& role : report.roles) {
    out->Slice(
        roles[static_cast<std::size_t>(role.node)], role.from_ns, role.to_ns,
        !role.groups.empty() ? absl::StrCat("leads group ", role.groups)
        : role.term == 0     ? role.role
                             : absl::StrCat(role.role, ", term ", role.term));
  }
  const auto name = [&](std::int32_t party) {
    return report.scene.parties[static_cast<std::size_t>(party)];
  };
  const auto end = [&](std::int32_t party, std::int64_t at_ns,
                       const std::string& text, std::uint64_t flow, bool last) {
    const auto node = absl::c_find(report.nodes, name(party));
    if (node == report.nodes.end()) return;
    out->Message(
        messages[static_cast<std::size_t>(node - report.nodes.begin())], at_ns,
        text, flow, last);
  };
  std::uint64_t flow = 0;
  for (const SceneMessage& message : report.scene.messages) {
    ++flow;
    const char* const what = NameOf(message.kind);
    end(message.from, message.sent_ns,
        absl::StrCat(what, " to ", name(message.to),
                     message.lost ? ", lost" : ""),
        flow, false);
    if (message.lost || message.end_ns == kNoEnd) continue;
    end(message.to, message.end_ns,
        absl::StrCat(what, " from ", name(message.from)), flow, true);
  }
}

// Slices of one track must not overlap, so a client with overlapping operations
// gets several tracks. They share a name, and Perfetto shows them as one.
void WriteClients(const RunReport& report, Writer* out) {
  struct ClientTrack {
    std::uint64_t id = 0;
    std::int64_t busy_until_ns = 0;
  };
  static constexpr const char* kOutcomes[] = {"ok", "failed", "unknown"};
  const std::uint64_t group = out->Track(0, "clients");
  if (!report.left_out.empty()) {
    out->Slice(out->Track(group, "omitted"), 0, report.end_ns, report.left_out);
  }
  std::map<std::uint32_t, std::vector<ClientTrack>> clients;
  for (const ReportOperation& op : report.operations) {
    std::vector<ClientTrack>& tracks = clients[op.client];
    auto track = absl::c_find_if(tracks, [&](const ClientTrack& t) {
      return t.busy_until_ns <= op.call_ns;
    });
    if (track == tracks.end()) {
      const std::string name = op.client <= report.clients
                                   ? absl::StrCat("client ", op.client)
                               : op.end_ns == 0 ? "preload"
                                                : "final checks";
      track = tracks.insert(track, {.id = out->Track(group, name)});
    }
    track->busy_until_ns = op.end_ns;
    out->Slice(
        track->id, op.call_ns, op.end_ns, NameOf(report, op),
        {{"outcome", kOutcomes[op.outcome]},
         {"node", op.node == 0
                      ? ""
                      : report.nodes[static_cast<std::size_t>(op.node - 1)]},
         {"detail", op.many_keys ? report.call_texts[op.key].detail : ""},
         {"retried", op.retried ? "yes" : ""}});
  }
}

void WriteLoad(const RunReport& report, Writer* out) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  if (report.bucket_ns <= 0) return;
  const std::uint64_t group = out->Track(0, "load");
  const std::uint64_t answered = out->Track(group, "succeeded", "op/s");
  const std::uint64_t failed = out->Track(group, "failed", "op/s");
  const std::uint64_t p50 = out->Track(group, "latency p50", "ns");
  const std::uint64_t p99 = out->Track(group, "latency p99", "ns");
  std::int64_t at_ns = 0;
  const auto rate = [&](std::uint32_t count) {
    return std::int64_t{count} * kSecond / report.bucket_ns;
  };
  for (const ReportBucket& bucket : report.buckets) {
    out->Count(answered, at_ns, rate(bucket.reads + bucket.writes));
    out->Count(failed, at_ns, rate(bucket.failed + bucket.unknown));
    out->Count(p50, at_ns, bucket.p50_ns);
    out->Count(p99, at_ns, bucket.p99_ns);
    at_ns += report.bucket_ns;
  }
}

}  // namespace

std::string PerfettoTrace(const RunReport& report) {
  Writer out;
  WriteFaults(report, &out);
  WriteNodes(report, &out);
  WriteClients(report, &out);
  WriteLoad(report, &out);
  return out.Take();
}

}  // namespace wringer::reports
