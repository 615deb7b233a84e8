// One server that logs its writes, for wrong_passes_code_test.py. $VARIANT
// selects a bug; any other name gives a correct server.
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

// Requests and responses are "ID KEY VALUE". "-" stands for no value.
struct Request {
  explicit Request(const std::string& text) {
    std::istringstream(text) >> id >> key >> value;
  }
  std::string id;
  std::string key;
  std::string value;
};

// Each record is "[REQUEST]". A torn one may precede it on its line.
std::vector<Request> ReadLog(DiskFile* log) {
  std::vector<Request> records;
  std::istringstream lines(log->ReadAll());
  for (std::string line; std::getline(lines, line);) {
    const std::size_t begin = line.rfind('[');
    if (begin != std::string::npos && line.back() == ']' &&
        line.find('\0', begin) == std::string::npos) {
      records.emplace_back(line.substr(begin + 1, line.size() - begin - 2));
    }
  }
  return records;
}

void Serve(Node& node, const std::string& variant) {
  DiskFile log = node.Open("log");
  std::vector<Request> records = ReadLog(&log);
  log.Sync();
  if (variant == "drops-last-record" && !records.empty()) records.pop_back();
  std::map<std::string, std::string> data;
  std::set<std::string> executed;
  for (const Request& record : records) {
    if (variant != "keeps-first-value" || !data.contains(record.key))
      data[record.key] = record.value;
    executed.insert(record.id);
  }
  for (;;) {
    const auto message = node.Receive();
    const Request request(message.bytes);
    const bool writes =
        request.value != "-" &&
        (executed.insert(request.id).second || variant == "repeats-duplicates");
    if (writes) {
      log.Append("[" + message.bytes + "]\n");
      if (variant != "never-syncs" && variant != "responds-first") log.Sync();
      if (variant == "syncs-twice") log.Sync();
      data[request.key] = request.value;
    }
    node.Send(message.from,
              request.id + " " + request.key + " " +
                  (data.contains(request.key) ? data[request.key] : "-"));
    if (writes && variant == "responds-first") log.Sync();
  }
}

class LoggedStoreClient final : public Store {
 public:
  LoggedStoreClient(Node* node, NodeId server)
      : node_(*node), server_(server) {}

  absl::StatusOr<std::string> Get(Slice key, bool /*final*/) override {
    return Call(key, "-");
  }
  absl::Status Put(Slice key, Slice value) override {
    return Call(key, value).status();
  }

 private:
  absl::StatusOr<std::string> Call(Slice key, Slice value) {
    const std::string id = std::to_string(node_.Random(~std::uint64_t{0}));
    node_.Send(server_, id + " " + std::string(key) + " " + std::string(value));
    while (const auto message = node_.Receive(200 * kMillisecond)) {
      const Request response(message->bytes);
      if (response.id == id) return response.value == "-" ? "" : response.value;
    }
    return UnknownEffect("timeout");
  }

  Node& node_;
  const NodeId server_;
};

}  // namespace
}  // namespace wringer

int main(int argc, char** argv) {
  const char* const variable = std::getenv("VARIANT");
  const std::string variant = variable == nullptr ? "" : variable;
  return wringer::Simulation("logged store")
      .Servers(
          1, [variant](wringer::Node& node) { wringer::Serve(node, variant); })
      .StoreClients(
          3,
          [](wringer::Node& node, const std::vector<wringer::NodeId>& servers) {
            return std::make_unique<wringer::LoggedStoreClient>(&node,
                                                                servers[0]);
          })
      .Main(argc, argv);
}
