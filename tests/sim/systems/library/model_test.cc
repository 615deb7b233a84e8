// A C++ service with operations and a model of its own.
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

struct TicketModel {
  std::size_t taken = 0;
  auto operator<=>(const TicketModel&) const = default;
  std::string Step(const Call& call) {
    if (call.op != "take") throw std::runtime_error("no such operation");
    return std::to_string(++taken);
  }
  std::string Text() const { return std::to_string(taken) + " taken"; }
};

// The server stores each request, and so answers a repeated one as before.
Simulation TicketOffice(bool syncs, const std::string& op = "take") {
  Simulation simulation("tickets");
  simulation.Servers(1, [syncs](Node& node) {
    DiskFile file = node.Open("log");
    std::size_t taken = file.ReadAll().size();
    while (true) {
      const Message request = node.Receive();
      if (std::stoul(request.bytes) > taken || !syncs) {
        file.Append("x");
        ++taken;
      }
      if (syncs) file.Sync();
      node.Send(request.from, request.bytes + " " + std::to_string(taken));
    }
  });
  simulation.Clients(1, [op](Node& node) {
    for (int number = 1;; ++number) {
      PendingCall call = node.Begin({.op = op, .args = {"\xff"}});
      const std::string id = std::to_string(number) + " ";
      std::optional<Message> reply;
      while (!reply || !reply->bytes.starts_with(id)) {
        node.Send(NodeId(1), std::to_string(number));
        reply = node.Receive(100 * kMillisecond);
      }
      call.Returned(reply->bytes.substr(id.size()));
      node.Sleep(20 * kMillisecond);
    }
  });
  return simulation.Model<TicketModel>();
}

constexpr char kTicketFaults[] = R"(
run = { length = '1s', settle = '1s' }
faults.timeline = [
  { at = '500ms', do = 'power-loss', node = 'n1', for = '50ms', keep = '0%' }]
)";

TEST(LibraryModel, AcceptsACorrectService) {
  EXPECT_EQ(
      TicketOffice(/*syncs=*/true).FirstFailureAsWritten(3, kTicketFaults), "");
}

TEST(LibraryModel, FindsATicketThatIsIssuedTwice) {
  const std::string failure =
      TicketOffice(/*syncs=*/false).FirstFailureAsWritten(1, kTicketFaults);
  EXPECT_TRUE(failure.contains("non-linearizable")) << failure;
  EXPECT_TRUE(failure.contains("taken")) << failure;
}

TEST(LibraryModel, AModelThatThrowsFailsTheRun) {
  const std::string failure = TicketOffice(/*syncs=*/true, "peek")
                                  .FirstFailureAsWritten(1, kTicketFaults);
  EXPECT_TRUE(failure.contains("the model works")) << failure;
}

}  // namespace
}  // namespace wringer
