#include "reports/render/perfetto.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

// Protobuf field numbers of Perfetto's trace format, one namespace per message.
namespace trace {
constexpr std::uint32_t kPacket = 1;
}
namespace packet {
constexpr std::uint32_t kTimestamp = 8;
constexpr std::uint32_t kSequence = 10;
constexpr std::uint32_t kTrackEvent = 11;
constexpr std::uint32_t kTrackDescriptor = 60;
}  // namespace packet
namespace track {
constexpr std::uint32_t kUuid = 1;
constexpr std::uint32_t kName = 2;
constexpr std::uint32_t kParent = 5;
constexpr std::uint32_t kCounter = 8;
constexpr std::uint32_t kUnitName = 6;  // CounterDescriptor field
}  // namespace track
namespace event {
constexpr std::uint32_t kAnnotation = 4;
constexpr std::uint32_t kType = 9;
constexpr std::uint32_t kTrack = 11;
constexpr std::uint32_t kName = 23;
constexpr std::uint32_t kCounterValue = 30;
constexpr std::uint32_t kFlow = 47;
constexpr std::uint32_t kFlowEnd = 48;
}  // namespace event
namespace annotation {
constexpr std::uint32_t kText = 6;
constexpr std::uint32_t kName = 10;
}  // namespace annotation

enum EventType : std::uint8_t {
  kBegin = 1,
  kEnd = 2,
  kInstant = 3,
  kCount = 4
};

using Notes = std::vector<std::pair<std::string, std::string>>;

// A message in the wire format of Protocol Buffers
// (protobuf.dev/programming-guides/encoding).
class Proto {
 public:
  // For all integer and enum types but the fixed and zigzag ones.
  Proto& Integer(std::uint32_t field, std::uint64_t value) {
    Varint(field << 3 | 0);
    Varint(value);
    return *this;
  }
  Proto& Fixed64(std::uint32_t field, std::uint64_t value) {
    Varint(field << 3 | 1);
    for (int i = 0; i < 8; ++i) bytes_.push_back(char(value >> 8 * i));
    return *this;
  }
  Proto& Text(std::uint32_t field, std::string_view text) {
    Varint(field << 3 | 2);
    Varint(text.size());
    bytes_.append(text);
    return *this;
  }
  Proto& Nested(std::uint32_t field, const Proto& message) {
    return Text(field, message.bytes_);
  }
  std::string Take() { return std::move(bytes_); }

 private:
  void Varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) bytes_.push_back(char(value | 0x80));
    bytes_.push_back(char(value));
  }

  std::string bytes_;
};

class Writer {
 public:
  std::uint64_t Track(std::uint64_t parent, const std::string& name,
                      const char* unit = nullptr) {
    Proto track;
    track.Integer(track::kUuid, ++tracks_).Text(track::kName, name);
    if (parent != 0) track.Integer(track::kParent, parent);
    if (unit != nullptr) {
      track.Nested(track::kCounter, Proto().Text(track::kUnitName, unit));
    }
    trace_.Nested(trace::kPacket, Proto()
                                      .Integer(packet::kSequence, kOnlySequence)
                                      .Nested(packet::kTrackDescriptor, track));
    return tracks_;
  }

  void Slice(std::uint64_t track, std::int64_t from_ns, std::int64_t to_ns,
             const std::string& name, const Notes& notes = {}) {
    Proto begin = Event(track, kBegin);
    begin.Text(event::kName, name);
    for (const auto& [key, value] : notes) {
      if (value.empty()) continue;
      begin.Nested(
          event::kAnnotation,
          Proto().Text(annotation::kName, key).Text(annotation::kText, value));
    }
    Add(from_ns, begin);
    Add(std::max(from_ns, to_ns), Event(track, kEnd));
  }

  void Count(std::uint64_t track, std::int64_t at_ns, std::int64_t value) {
    Add(at_ns, Event(track, kCount)
                   .Integer(event::kCounterValue, std::uint64_t(value)));
  }

  // `flow` connects the two ends of a message with an arrow.
  void Message(std::uint64_t track, std::int64_t at_ns, const std::string& name,
               std::uint64_t flow, bool arrives) {
    Add(at_ns, Event(track, kInstant)
                   .Text(event::kName, name)
                   .Fixed64(arrives ? event::kFlowEnd : event::kFlow, flow));
  }

  std::string Take() { return trace_.Take(); }

 private:
  // Perfetto requires a sequence id for each writer; there is only one writer.
  static constexpr std::uint32_t kOnlySequence = 1;

  static Proto Event(std::uint64_t track, EventType type) {
    Proto event;
    event.Integer(event::kType, type).Integer(event::kTrack, track);
    return event;
  }

  void Add(std::int64_t at_ns, const Proto& event) {
    // Boot and preload have negative times, which a trace cannot hold.
    at_ns = std::max<std::int64_t>(0, at_ns);
    trace_.Nested(trace::kPacket,
                  Proto()
                      .Integer(packet::kTimestamp, std::uint64_t(at_ns))
                      .Integer(packet::kSequence, kOnlySequence)
                      .Nested(packet::kTrackEvent, event));
  }

  Proto trace_;
  std::uint64_t tracks_ = 0;
};

std::string NameOf(const RunReport& report, const ReportOperation& op) {
  static constexpr const char* kKinds[] = {"get", "put", "delete", "cas"};
  if (op.multi_key) return report.call_texts[op.key].label;
  const std::string& key = report.keys[op.key];
  if (op.cas_refused) return absl::StrCat("cas ", key, ": refused");
  if (op.kind != ReportOperation::kGet) {
    return absl::StrCat(kKinds[op.kind], " ", key, " v", op.id);
  }
  return op.outcome != ReportOperation::kOk ? absl::StrCat("get ", key)
         : op.observed_version == 0
             ? absl::StrCat("get ", key, ": not found")
             : absl::StrCat("get ", key, ": v", op.observed_version);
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
    return report.scene.participants[static_cast<std::size_t>(party)];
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
  if (!report.omitted_data_note.empty()) {
    out->Slice(out->Track(group, "omitted"), 0, report.end_ns,
               report.omitted_data_note);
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
         {"detail", op.multi_key ? report.call_texts[op.key].detail : ""},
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
