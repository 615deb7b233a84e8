#include "sim/cli/examples.h"

#include "absl/strings/str_cat.h"

namespace wringer::cli {
namespace {

struct Example {
  Slice command;
  Slice words;  // after "wringer COMMAND "
};

constexpr Example kExamples[] = {
    {"init", "-o first.toml"},
    {"init", "programs"},
    {"init", "gallery"},
    {"init", "--from compose.yaml -o app.toml"},
    {"mutants", "raft"},
    {"run", "first.toml --mutant wal_ack_before_sync"},
    {"run", "scenarios/gallery/async-failover.toml --seed 7"},
    {"run", "scenarios/swarm/raft.toml --log n2,replication"},
    {"replay", "lost-ack-7f3a9c"},
    {"replay", "results/latest --trace-window 7.0s..7.5s --log n2,network"},
    {"replay", "scenarios/gallery/async-failover.toml --twice"},
    {"fuzz", "first.toml"},
    {"fuzz", "--set replication.model=raft --for 10min"},
    {"fuzz", "first.toml --seed 7 --html report.html"},
    {"fuzz", "first.toml --seed 7 --dump"},
    {"sweep", "scenarios/swarm/raft.toml --seeds 1..1000"},
    {"sweep", "--resume results/latest"},
    {"sweep", "scenarios/ --for 4h --runner slurm --parts 64"},
    {"score", "--mutant wal_ack_before_sync"},
    {"score", "--runs 2000 --for 1h"},
    {"doctor", "--json"},
    {"keep", "lost-ack-7f3a9c"},
    {"keep", "results/latest --known"},
    {"bundle", "results/latest -o failure.tar.zst"},
    {"compare", "scenarios/questions/async-or-sync.toml"},
    {"compare", "FILE --axis storage.engine=btree,lsm --best write_p99"},
    {"compare", "FILE --seeds 500 --runner parallel --parts 16"},
    {"verify", "lost-ack-7f3a9c"},
    {"verify", "kept/lost-ack-7f3a9c.toml --set wal.sync=group"},
    {"shrink", "lost-ack-7f3a9c --for 5min"},
    {"shrink", "scenarios/gallery/async-failover.toml -o small.toml"},
    {"crashcheck", "--run 'python3 save.py' --verify 'python3 load.py'"},
    {"crashcheck", "--engine btree --ops 20 --file-system ext4-ordered"},
    {"crashcheck", "scenarios/smoke/three_nodes.toml --runs 40"},
    {"query", "FILE \"count k1*\""},
    {"query", "FILE \"scan * where key >= 'k5' limit 10\""},
    {"query", "FILE \"sum n * by color\" --set workload.records=true"},
    {"deploy", "up scenarios/deploy/three.toml"},
    {"playground", "--port 8000"},
    {"check", "history.jsonl"},
    {"check", "jepsen/history.edn --model cas-register"},
    {"check", "txns.edn --isolation snapshot-isolation --html report.html"},
    {"maelstrom", "-w echo --bin ./echo.py"},
    {"maelstrom", "-w broadcast --bin ./gossip --node-count 5 --rate 10"},
    {"maelstrom", "-w lin-kv --bin ./raft.py --nemesis partition --seeds 50"},
    {"help", "sweep"},
    {"help", "--format bash"},
    {"scenario", "check FILE"},
    {"scenario", "list scenarios/gallery --tag shards"},
};

}  // namespace

std::string ExamplesOf(Slice command) {
  std::string out;
  for (const Example& example : kExamples) {
    if (example.command != command) continue;
    absl::StrAppend(&out, out.empty() ? "Examples:" : "", "\n  wringer ",
                    command, " ", example.words);
  }
  return out;
}

}  // namespace wringer::cli
