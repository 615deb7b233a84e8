// Tests that the delay grows while no acknowledgement arrives, and shrinks
// again.
#include "engine/replication/retransmission.h"

#include "gtest/gtest.h"

namespace wringer::replication {
namespace {

// Calls until ShouldRetransmit returns true, including that call.
int Waits(RetransmitTimer* r, std::uint64_t acknowledged) {
  int heartbeats = 1;
  while (!r->ShouldRetransmit(acknowledged, /*complete=*/false)) ++heartbeats;
  return heartbeats;
}

TEST(Retransmission, TheDelayDoublesWithoutAcknowledgements) {
  RetransmitTimer r;
  for (const int expected : {2, 4, 8, 16, 32, 64, 64}) {
    EXPECT_EQ(Waits(&r, 0), expected);
  }
}

TEST(Retransmission, EachHeartbeatWithProgressReducesTheDelay) {
  RetransmitTimer r;
  // The delay is now eight heartbeats.
  for (int i = 0; i < 2; ++i) Waits(&r, 0);
  EXPECT_FALSE(r.ShouldRetransmit(5, false));  // then seven
  EXPECT_FALSE(r.ShouldRetransmit(6, false));  // then six
  EXPECT_EQ(Waits(&r, 6), 6);
}

TEST(Retransmission, NothingIsResentOnceEverythingIsAcknowledged) {
  RetransmitTimer r;
  for (int i = 0; i < 200; ++i)
    EXPECT_FALSE(r.ShouldRetransmit(0, /*complete=*/true));
  EXPECT_EQ(Waits(&r, 0), 2);
}

TEST(Retransmission, StopsRetransmittingOnASlowLink) {
  RetransmitTimer r;
  for (std::uint64_t message = 0; message < 50; ++message) {
    // Each acknowledgement takes six heartbeats. Then the link is idle.
    int retransmissions = 0;
    for (int i = 0; i < 6; ++i)
      retransmissions += r.ShouldRetransmit(message, false);
    for (int i = 0; i < (message < 5 ? 1 : 20); ++i)
      r.ShouldRetransmit(message + 1, true);
    if (message >= 5) {
      EXPECT_EQ(retransmissions, 0) << message;
    }
  }
}

}  // namespace
}  // namespace wringer::replication
