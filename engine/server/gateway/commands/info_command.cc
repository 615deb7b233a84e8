// INFO. The fields have the names of Redis, so that its monitoring tools work.
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/server/gateway/connection.h"

namespace wringer::gateway {
namespace {

std::vector<std::string> StatsOf(const Gateway& gateway) {
  const GatewayStats& stats = gateway.stats;
  return {
      absl::StrCat("total_connections_received:", stats.connections),
      absl::StrCat("total_commands_processed:", stats.commands),
      absl::StrCat("keyspace_hits:", stats.hits),
      absl::StrCat("keyspace_misses:", stats.misses),
      "evicted_keys:0",
      "pubsub_channels:0",
      "pubsub_patterns:0",
      absl::StrCat("acl_access_denied_auth:", gateway.denials.denied_logins),
      absl::StrCat("acl_access_denied_cmd:", gateway.denials.denied_commands),
      absl::StrCat("acl_access_denied_key:", gateway.denials.denied_keys)};
}

std::vector<std::string> CommandStatsOf(const GatewayStats& stats) {
  std::vector<std::string> lines;
  for (const resp::CommandInfo& command : resp::AllCommands()) {
    const std::uint64_t calls = stats.calls_by_command[std::size_t(command.id)];
    if (calls == 0) continue;
    const auto micros = std::uint64_t(
        stats.time_by_command[std::size_t(command.id)] / kMicrosecond);
    const std::uint64_t hundredths = 100 * micros / calls;
    lines.push_back(absl::StrCat("cmdstat_", command.name, ":calls=", calls,
                                 ",usec=", micros,
                                 ",usec_per_call=", hundredths / 100, ".",
                                 absl::Dec(hundredths % 100, absl::kZeroPad2)));
  }
  return lines;
}

// Adds the lines to the section, which the host may have begun.
void AddTo(const std::string& name, const std::vector<std::string>& lines,
           std::vector<GatewayHost::Section>* sections) {
  auto section = absl::c_find_if(
      *sections, [&name](const auto& one) { return one.first == name; });
  if (section == sections->end()) return sections->push_back({name, lines});
  section->second.insert(section->second.begin(), lines.begin(), lines.end());
}

bool IsWanted(Slice section, const resp::Parser& words) {
  const bool by_default = section != "Commandstats";
  bool wanted = words.size() == 1 && by_default;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const auto is = [&](Slice word) {
      return absl::EqualsIgnoreCase(words[i], word);
    };
    wanted |= is(section) || is("all") || is("everything") ||
              (is("default") && by_default);
  }
  return wanted;
}

}  // namespace

void Connection::HandleInfo(resp::Writer& out) const {
  std::vector<GatewayHost::Section> sections = gateway_->host->Info();
  AddTo("Clients",
        {absl::StrCat("connected_clients:", gateway_->connections.size()),
         "blocked_clients:0"},
        &sections);
  AddTo("Stats", StatsOf(*gateway_), &sections);
  AddTo("Commandstats", CommandStatsOf(gateway_->stats), &sections);
  std::string text;
  for (const auto& [name, lines] : sections) {
    if (!IsWanted(name, parser_)) continue;
    if (!text.empty()) text += "\r\n";
    absl::StrAppend(&text, "# ", name, "\r\n");
    for (const std::string& line : lines) absl::StrAppend(&text, line, "\r\n");
  }
  out.VerbatimString(text);
}

}  // namespace wringer::gateway
