#include "engine/server/daemon/monitor/report.h"

#include <utility>

#include "engine/base/coding.h"

namespace wringer::daemon {
namespace {

// The name and the text of each Problem.
constexpr std::pair<Slice, Slice> kProblemTexts[] = {
    {"none", "is healthy"},
    {"silent", "is not responding to the leader"},
    {"disk_hangs", "has a stalled disk"},
    {"disk_full", "has a nearly full disk"},
    {"recovers", "is starting, or recovering lost data from its peers"},
    {"behind", "is lagging behind the leader"}};

void WriteGroup(const GroupReport& group, Writer& out) {
  out.Id(group.leader);
  out.Id(group.durable);
  out.Bool(group.health.has_value());
  if (!group.health) return;
  out.Varint(group.health->tolerated_failures);
  out.Varint(group.health->problems.size());
  for (const auto& [node, problem] : group.health->problems) {
    out.Id(node);
    out.U8(std::uint8_t(problem));
  }
}

GroupReport ReadGroup(Reader& in) {
  GroupReport group;
  group.leader = NodeId(in.Varint32());
  group.durable = LogIndex(in.Varint());
  if (!in.Bool()) return group;
  GroupHealth& health = group.health.emplace(GroupHealth{in.Varint32()});
  for (std::uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const NodeId node(in.Varint32());
    health.problems[node] = in.Enum(Problem::kBehind);
  }
  return group;
}

}  // namespace

Slice NameOf(Problem problem) {
  return kProblemTexts[std::size_t(problem)].first;
}
Slice TextOf(Problem problem) {
  return kProblemTexts[std::size_t(problem)].second;
}

std::string EncodeReport(const Report& report) {
  std::string bytes;
  Writer out(&bytes);
  out.Bytes(report.address);
  out.U8(std::uint8_t(report.problem));
  out.Varint(report.groups.size());
  for (const auto& [id, group] : report.groups) {
    out.Id(id);
    WriteGroup(group, out);
  }
  out.Bool(report.non_member_at.has_value());
  if (report.non_member_at) {
    out.Id(report.non_member_at->term);
    out.Id(report.non_member_at->index);
  }
  out.Varint(report.users_version);
  out.Bytes(report.users);
  out.Flush();
  return bytes;
}

std::optional<Report> DecodeReport(Slice bytes) {
  Reader in(bytes);
  Report report;
  report.address = std::string(in.Bytes());
  report.problem = in.Enum(Problem::kBehind);
  for (std::uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const GroupId id(in.Varint32());
    report.groups[id] = ReadGroup(in);
  }
  if (in.Bool()) {
    const Term term(in.Varint());
    report.non_member_at = LogPosition{term, LogIndex(in.Varint())};
  }
  report.users_version = in.Varint();
  report.users = std::string(in.Bytes());
  if (!in.ok()) return std::nullopt;
  return report;
}

}  // namespace wringer::daemon
