// A replicated register (Attiya, Bar-Noy and Dolev, 1995). It has a bug: a read
// does not write back what it found, so a later read may return an older value.
#include <map>
#include <optional>
#include <sstream>
#include <string>

#include "sim/systems/library/wringer.h"

using namespace wringer;

#ifdef FIXED
constexpr bool kWritesBack = true;
#else
constexpr bool kWritesBack = false;
#endif

// Versions are ordered by counter, and then by value.
using Version = std::pair<std::uint64_t, std::string>;

std::string Text(const Version& version) {
  return std::to_string(version.first) + " " + version.second;
}

Version ReadVersion(std::istream& text) {
  Version version;
  text >> version.first >> version.second;
  return version;
}

// Gets "REQUEST VERSION", keeps the newer version, and answers with it.
void Server(Node& node) {
  DiskFile file = node.Open("versions");
  Version held;
  std::istringstream lines(file.ReadAll());
  for (std::string line; std::getline(lines, line);) {
    const std::size_t begin = line.rfind('[');  // a torn record may precede it
    if (begin == line.npos || line.back() != ']') continue;
    std::istringstream record(line.substr(begin + 1));
    held = std::max(held, ReadVersion(record));
  }
  file.Sync();  // what a crashed process wrote may not be on the disk yet
  node.SetState("serving");
  for (;;) {
    const Message message = node.Receive();
    std::istringstream text(message.bytes);
    std::string request;
    text >> request;
    if (const Version sent = ReadVersion(text); sent > held) {
      file.Append("[" + Text(sent) + " ]\n");
      file.Sync();
      held = sent;
      node.Log("stores " + held.second);
    }
    node.Send(message.from, request + " " + Text(held));
  }
}

// Sends `version` to all servers. Returns the newest version that a majority
// holds afterwards, or nullopt if too few answer in time.
std::optional<Version> AskMajority(Node& node, const Version& version) {
  const std::string request = std::to_string(node.Random(~std::uint64_t{0}));
  for (const NodeId server : node.servers()) {
    node.Send(server, request + " " + Text(version));
  }
  std::map<NodeId, Version> answers;
  Version newest;
  while (2 * answers.size() <= node.servers().size()) {
    const auto message = node.Receive(100 * kMillisecond);
    if (!message) return std::nullopt;
    std::istringstream text(message->bytes);
    std::string answered;
    if (text >> answered; answered != request) continue;
    newest = std::max(newest, answers[message->from] = ReadVersion(text));
  }
  return newest;
}

void Client(Node& node) {
  for (;; node.Sleep(Nanos(node.Random(20)) * kMillisecond)) {
    if (node.Random(4) == 0) {
      Operation put = node.BeginPut("x");
      const auto old = AskMajority(node, {});
      if (old && AskMajority(node, {old->first + 1, put.value()}))
        put.Written();
    } else {
      Operation get = node.BeginGet("x");
      const auto found = AskMajority(node, {});
      if (found && (!kWritesBack || AskMajority(node, *found))) {
        get.Read(found->second);
      }
    }
  }
}

int main(int argc, char** argv) {
  return Simulation("register")
      .Servers(3, Server)
      .Clients(4, Client)
      .Main(argc, argv);
}
