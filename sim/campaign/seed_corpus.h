// A list of seeds that are worth running again, one per line.
//
//   scenarios/swarm/raft.toml 0x5eed safety/lost-ack
//   scenarios/swarm/raft.toml 0x77 mark:raft.snapshot_installed
//   swarm 0x9 safety/lost-ack --swarm --set 'run.length=9 s'
//
// Words are quoted as in a shell.
//
// After a change of the code, the same seed may give a different run.
// `wringer corpus prune` removes seeds whose run passes and no longer shows the
// recorded violation or mark. To keep a failing run permanently, store it as a
// file in scenarios/regressions.
#ifndef WR_SIM_CAMPAIGN_SEED_CORPUS_H_
#define WR_SIM_CAMPAIGN_SEED_CORPUS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::sim {

struct CorpusSeed {
  std::string scenario;
  std::uint64_t seed = 0;
  // What the run showed when the seed was added: a violation, or "mark:NAME".
  std::string why;
  // Further options that selected the run: words of the command line, such as
  // --set a=b.
  std::vector<std::string> flags{};
  auto operator<=>(const CorpusSeed&) const = default;
};

// Splits a line into words like a shell: at spaces that are neither in '...'
// nor after a backslash. Returns nullopt if a quote is not closed.
std::optional<std::vector<std::string>> ShellWords(Slice line);

// Skips comments and empty lines. Returns kInvalidArgument, with the line
// number, if a line is invalid.
absl::StatusOr<std::vector<CorpusSeed>> ParseSeedCorpus(Slice text, Slice name);
// The text of a corpus file with these seeds. Comments and seeds of the
// `former` text keep their places. New seeds follow, sorted, without
// duplicates.
std::string SeedCorpusText(std::vector<CorpusSeed> seeds, Slice former = "");

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SEED_CORPUS_H_
