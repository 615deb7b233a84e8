#include "engine/shard/members.h"

#include <algorithm>
#include <iterator>

namespace wringer::shard {
namespace {

std::vector<NodeId> DecodeSortedNodes(Reader& in) {
  std::vector<NodeId> nodes = DecodeNodes(in);
  const auto not_ascending = std::adjacent_find(
      nodes.begin(), nodes.end(), [](NodeId a, NodeId b) { return a >= b; });
  if (not_ascending != nodes.end()) in.Fail();
  return nodes;
}

}  // namespace

std::vector<NodeId> GroupMembers::AllNodes() const {
  std::vector<NodeId> all;
  std::set_union(members.begin(), members.end(), wanted.begin(), wanted.end(),
                 std::back_inserter(all));
  return all;
}

bool HasLeft(NodeId self, const std::map<NodeId, MembersReply>& responses) {
  const auto has = [self](const std::vector<NodeId>& nodes) {
    return std::find(nodes.begin(), nodes.end(), self) != nodes.end();
  };
  for (const auto& [leader, response] : responses) {
    if (response.voters.empty() || has(response.voters) ||
        has(response.non_voters)) {
      continue;
    }
    const auto in_term = std::count_if(
        response.voters.begin(), response.voters.end(),
        [&, term = response.term](NodeId voter) {
          const auto other = responses.find(voter);
          return other != responses.end() && other->second.term == term;
        });
    if (std::size_t(in_term) > response.voters.size() / 2) return true;
  }
  return false;
}

void EncodeRow(const GroupMembers& row, Writer& out) {
  out.Varint(row.version);
  EncodeNodes(row.members, out);
  EncodeNodes(row.wanted, out);
}

void DecodeRow(Reader& in, GroupMembers* row) {
  row->version = in.Varint();
  row->members = DecodeSortedNodes(in);
  row->wanted = DecodeSortedNodes(in);
  if (row->members.empty()) in.Fail();
}

void EncodeMembers(const std::vector<GroupMembers>& rows, std::string* out) {
  Writer writer(out);
  writer.Varint(rows.size());
  for (const GroupMembers& row : rows) {
    writer.Id(row.group);
    EncodeRow(row, writer);
  }
}

absl::Status DecodeMembers(Slice bytes, std::vector<GroupMembers>* rows) {
  Reader in(bytes);
  rows->clear();
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    GroupMembers& row = rows->emplace_back();
    row.group = in.ReadId<GroupId>();
    DecodeRow(in, &row);
  }
  return in.Finish("members of groups");
}

void EncodeReports(const std::vector<GroupReport>& reports, std::string* out) {
  Writer writer(out);
  writer.Varint(reports.size());
  for (const GroupReport& report : reports) {
    writer.Id(report.group);
    writer.Id(report.term);
    EncodeNodes(report.voters, writer);
  }
}

absl::Status DecodeReports(Slice bytes, std::vector<GroupReport>* reports) {
  Reader in(bytes);
  reports->clear();
  for (std::size_t n = in.Count(3); n > 0 && in.ok(); --n) {
    GroupReport& report = reports->emplace_back();
    report.group = in.ReadId<GroupId>();
    report.term = in.ReadId<Term>();
    report.voters = DecodeSortedNodes(in);
    if (report.voters.empty()) in.Fail();
  }
  return in.Finish("report of a node");
}

void EncodeMembersReply(const MembersReply& response, std::string* out) {
  Writer writer(out);
  writer.Varint(response.request_id);
  writer.Id(response.term);
  EncodeNodes(response.voters, writer);
  EncodeNodes(response.non_voters, writer);
}

absl::Status DecodeMembersReply(Slice bytes, MembersReply* response) {
  Reader in(bytes);
  response->request_id = in.Varint();
  response->term = in.ReadId<Term>();
  response->voters = DecodeSortedNodes(in);
  response->non_voters = DecodeSortedNodes(in);
  return in.Finish("members of a group");
}

}  // namespace wringer::shard
