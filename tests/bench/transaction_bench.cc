// Measures how fast histories of transactions are checked: 100,000 each. Peak
// memory is that of the whole process with the history, so run one benchmark
// at a time to read it.
//
//   transaction_bench --benchmark_filter=Own
#include <sys/resource.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "benchmark/benchmark.h"
#include "reports/transactions/check_foreign_txns.h"
#include "reports/transactions/transactions.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kTransactions = 100'000;
constexpr std::uint32_t kClients = 20;

// The calls of clients in a closed loop. Each transaction takes effect at a
// random moment between call and return.
struct Span {
  std::uint64_t call = 0;
  std::uint64_t effect = 0;
  std::uint64_t ret = 0;
  std::uint32_t client = 0;
};

std::vector<Span> InOrderOfEffect(std::mt19937_64* rng) {
  std::vector<Span> spans(kTransactions);
  std::vector<std::uint64_t> free_at(kClients, 0);
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const auto client = static_cast<std::uint32_t>(i % kClients);
    const std::uint64_t call = free_at[client] + 1 + (*rng)() % 50;
    const std::uint64_t ret = call + 200 + (*rng)() % 2000;
    spans[i] = {call, call + 1 + (*rng)() % (ret - call - 1), ret, client};
    free_at[client] = ret;
  }
  std::sort(spans.begin(), spans.end(), [](const Span& a, const Span& b) {
    return std::pair(a.effect, a.client) < std::pair(b.effect, b.client);
  });
  return spans;
}

void ReportMemory(benchmark::State& state) {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  state.counters["peak_MiB"] = static_cast<double>(usage.ru_maxrss) / 1024.0;
}

// Each reads two of 1,000 accounts and writes both.
void OwnTransfers(benchmark::State& state) {
  constexpr std::size_t kAccounts = 1000;
  std::mt19937_64 rng(1);
  History history;
  for (std::size_t i = 0; i < kAccounts; ++i) {
    history.InternKey(absl::StrCat("account", i));
  }
  std::vector<Tag> held(kAccounts, kInitialTag);
  for (const Span& span : InOrderOfEffect(&rng)) {
    Transaction txn{.op_id = history.transactions().size() + 1,
                    .client = span.client};
    const std::size_t from = rng() % kAccounts;
    for (const std::size_t at : {from, (from + 1 + rng() % 900) % kAccounts}) {
      txn.accesses.push_back({.key = static_cast<KeyId>(at),
                              .reads = true,
                              .writes = true,
                              .observed_tag = held[at],
                              .replaced = held[at]});
      held[at] = txn.op_id;
    }
    const std::size_t place =
        history.CallTxn(txn, {span.call, static_cast<std::int64_t>(span.call)});
    history.CompleteTxn(place, Outcome::kOk,
                        {span.ret, static_cast<std::int64_t>(span.ret)});
  }
  history.Seal();
  for (auto _ : state) {
    const CheckResult result = CheckTransactions(history, TxnLevel::kStrict);
    if (!result.holds()) state.SkipWithError("wrong verdict");
  }
  ReportMemory(state);
}

// As Jepsen's generator makes them: one to four steps on ten keys at a time,
// half of them reads, and a new key after 100 appends.
std::string ListAppends() {
  constexpr std::size_t kKeys = 10;
  constexpr std::size_t kMaxAppends = 100;
  struct Key {
    std::size_t name = 0;
    std::vector<std::size_t> list;
  };
  std::mt19937_64 rng(1);
  std::vector<Key> keys(kKeys);
  for (std::size_t i = 0; i < kKeys; ++i) keys[i].name = i;
  std::size_t names = kKeys;
  std::vector<std::pair<std::uint64_t, std::string>> events;
  for (const Span& span : InOrderOfEffect(&rng)) {
    std::vector<std::string> asked;
    std::vector<std::string> done;
    for (std::size_t steps = 1 + rng() % 4; steps > 0; --steps) {
      Key& key = keys[rng() % kKeys];
      if (rng() % 2 == 0) {
        asked.push_back(absl::StrCat("[:r ", key.name, " nil]"));
        done.push_back(absl::StrCat("[:r ", key.name, " [",
                                    absl::StrJoin(key.list, " "), "]]"));
        continue;
      }
      key.list.push_back(key.list.size() + 1);
      asked.push_back(
          absl::StrCat("[:append ", key.name, " ", key.list.size(), "]"));
      done.push_back(asked.back());
      if (key.list.size() == kMaxAppends) key = {.name = names++, .list = {}};
    }
    const auto event = [&](std::uint64_t at, const char* type,
                           const std::vector<std::string>& steps) {
      events.emplace_back(
          at, absl::StrCat("{:process ", span.client, ", :type ", type,
                           ", :f :txn, :value [", absl::StrJoin(steps, " "),
                           "]}\n"));
    };
    event(span.call, ":invoke", asked);
    event(span.ret, ":ok", done);
  }
  std::stable_sort(
      events.begin(), events.end(),
      [](const auto& a, const auto& b) { return a.first < b.first; });
  std::string text;
  for (const auto& [at, line] : events) text += line;
  return text;
}

// Reading the file is included, as in the figures of Elle.
void ForeignListAppends(benchmark::State& state) {
  const std::string text = ListAppends();
  for (auto _ : state) {
    const auto history = ImportTxns(text, EdnDialect::kEdn, /*lists=*/true);
    const auto result = CheckForeignTxns(*history, TxnLevel::kStrict);
    if (!result.ok() || !result->holds()) state.SkipWithError("wrong verdict");
  }
  state.counters["file_MiB"] = static_cast<double>(text.size()) / (1 << 20);
  ReportMemory(state);
}

BENCHMARK(OwnTransfers)->Unit(benchmark::kMillisecond);
BENCHMARK(ForeignListAppends)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace wringer::reports
