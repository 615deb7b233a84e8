// The messages between servers and clients, and the commands in the log.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_WIRE_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_WIRE_H_

#include <string>
#include <vector>

#include "tests/bench/search/server/process.h"

namespace raftkv {

struct Entry {
  Term term = 0;
  std::string command;  // empty in the first entry of a leader
};

// The comments name the fields that a type uses. Those up to kReadIndexReply
// also carry the sender's term.
enum class Type : std::uint8_t {
  kVote,         // index and log_term of the candidate's last entry
  kVoteReply,    // ok
  kAppend,       // index and log_term of the preceding entry, entries, commit
  kAppendReply,  // ok and the matching index, or the rejected index and commit
  kHeartbeat,    // the matching index, commit, the round as id
  kHeartbeatReply,  // id
  kChunk,       // index and log_term of a snapshot, offset, data, ok if last
  kChunkReply,  // index, the next offset
  kReadIndexReply,  // id, index
  kReadIndex,       // id
  kPropose,         // a command as data
  kRequest,         // a command as data
  kResponse,        // the sequence number as id, ok, the result as data
  kRejection,       // id, the reason as data: the request never takes effect
};

struct Packet {
  Type type = Type::kVote;
  Term term = 0;
  Index index = 0;
  Term log_term = 0;
  Index commit = 0;
  std::uint64_t id = 0;
  std::uint64_t offset = 0;
  bool ok = false;
  std::string data{};
  std::vector<Entry> entries{};
};

enum class Op : std::uint8_t { kGet, kPut, kDelete, kCompareAndSet, kAdd };

// A client has one session, and repeats a command with the same sequence
// number.
struct Command {
  Op op = Op::kGet;
  std::string key{};
  std::string value{};
  std::string expected{};
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
};

// The result of a compare-and-set that found the expected value.
inline constexpr Slice kSwapped = "swapped";

// The decoders panic on malformed bytes, which the network never delivers.
std::string Encode(const Packet& packet);
Packet DecodePacket(Slice bytes);
std::string Encode(const Command& command);
Command DecodeCommand(Slice bytes);

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_WIRE_H_
