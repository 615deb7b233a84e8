#include "sim/campaign/seed_corpus.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/campaign/run_record.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMinWords = 3;

std::string Quoted(const std::string& word) {
  const bool plain = !word.empty() && word[0] != '#' &&
                     word.find_first_of(" \t'\\") == std::string::npos;
  if (plain) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace

std::optional<std::vector<std::string>> ShellWords(Slice line) {
  std::vector<std::string> words;
  bool quoted = false;
  bool inside = false;  // a word has begun
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    const bool blank = !quoted && (c == ' ' || c == '\t');
    if (blank) {
      inside = false;
      continue;
    }
    if (!inside) words.emplace_back();
    inside = true;
    if (c == '\'') {
      quoted = !quoted;
    } else if (c == '\\' && !quoted && i + 1 < line.size()) {
      words.back().push_back(line[++i]);
    } else {
      words.back().push_back(c);
    }
  }
  if (quoted) return std::nullopt;
  return words;
}

absl::StatusOr<std::vector<CorpusSeed>> ParseSeedCorpus(Slice text,
                                                        Slice name) {
  std::vector<CorpusSeed> seeds;
  int number = 0;
  for (const Slice line : absl::StrSplit(text, '\n')) {
    ++number;
    if (line.empty() || line[0] == '#') continue;
    auto words = ShellWords(line);
    CorpusSeed seed;
    const bool whole =
        words && words->size() >= kMinWords &&
        absl::StartsWith((*words)[1], "0x") &&
        absl::SimpleHexAtoi(Slice((*words)[1]).substr(2), &seed.seed);
    if (!whole) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, ":", number,
                       ": expected SCENARIO 0xSEED WHY [FLAGS], such as "
                       "scenarios/swarm/raft.toml 0x5eed safety/lost-ack"));
    }
    seed.scenario = std::move((*words)[0]);
    seed.why = std::move((*words)[2]);
    words->erase(words->begin(), words->begin() + kMinWords);
    seed.flags = std::move(*words);
    seeds.push_back(std::move(seed));
  }
  return seeds;
}

std::string SeedCorpusText(std::vector<CorpusSeed> seeds, Slice former) {
  std::sort(seeds.begin(), seeds.end());
  seeds.erase(std::unique(seeds.begin(), seeds.end()), seeds.end());
  if (former.empty())
    former = "# Seeds worth running again: see wringer corpus.";
  std::string text;
  for (const Slice line :
       absl::StrSplit(absl::StripSuffix(former, "\n"), '\n')) {
    const auto old = ParseSeedCorpus(line, "");
    const bool is_seed = old.ok() && !old->empty();
    if (is_seed && std::erase(seeds, old->front()) == 0) continue;
    absl::StrAppend(&text, line, "\n");
  }
  for (const CorpusSeed& seed : seeds) {
    absl::StrAppend(&text, Quoted(seed.scenario), " ", SeedName(seed.seed), " ",
                    seed.why);
    for (const std::string& flag : seed.flags) {
      absl::StrAppend(&text, " ", Quoted(flag));
    }
    text += "\n";
  }
  return text;
}

}  // namespace wringer::sim
