#include "sim/harness/nemesis/sites.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::sim::swarm {
namespace {

// The runs of letters and digits, as views into `text`.
std::vector<Slice> WordsOf(Slice text) {
  const auto in_word = [](unsigned char c) { return absl::ascii_isalnum(c); };
  std::vector<Slice> words;
  for (auto at = text.begin(); at != text.end();) {
    const auto begin = std::find_if(at, text.end(), in_word);
    at = std::find_if_not(begin, text.end(), in_word);
    if (begin == at) break;
    words.push_back(text.substr(std::size_t(begin - text.begin()),
                                std::size_t(at - begin)));
  }
  return words;
}

// For each word of `text`, a copy with a * in its place.
std::vector<std::string> SingleWildcardVariants(Slice text) {
  std::vector<std::string> patterns;
  for (const Slice word : WordsOf(text)) {
    patterns.push_back(std::string(text).replace(
        std::size_t(word.data() - text.data()), word.size(), "*"));
  }
  return patterns;
}

// A trigger for a message has no wildcards.
std::string LongestLiteral(Slice pattern) {
  Slice longest;
  for (Slice part : absl::StrSplit(pattern, '*')) {
    part = absl::StripAsciiWhitespace(part);
    if (part.size() > longest.size()) longest = part;
  }
  return std::string(longest);
}

// True if the call changes the contents or the size of a file.
bool IsWrite(const Site& site) {
  constexpr Slice kWords[] = {"write", "truncate", "allocate",
                              "copy",  "splice",   "sendfile"};
  return absl::c_any_of(
      kWords, [&](Slice word) { return absl::StrContains(site.call, word); });
}

}  // namespace

std::string NameOf(const Site& site) {
  return absl::StrCat(site.service, site.service.empty() ? "" : ": ", site.call,
                      " ", site.pattern);
}

std::string PathPatternOf(Slice path) {
  std::string pattern;
  std::size_t copied = 0;
  for (const Slice word : WordsOf(path)) {
    if (word.find_first_of("0123456789") == Slice::npos) continue;
    const auto begin = std::size_t(word.data() - path.data());
    absl::StrAppend(&pattern, path.substr(copied, begin - copied), "*");
    copied = begin + word.size();
  }
  return absl::StrCat(pattern, path.substr(copied));
}

FaultTrigger TriggerAtSite(const Site& site) {
  FaultTrigger trigger;
  if (site.is_message()) {
    trigger.kind = FaultTrigger::Kind::kLog;
    trigger.text = site.pattern;
  } else {
    trigger.kind = FaultTrigger::Kind::kCall;
    trigger.text = site.call;
    trigger.file = site.pattern;
  }
  return trigger;
}

IoCalls IoCallsToFailAt(const Site& site, const std::vector<Site>& all) {
  if (site.is_read()) return {.read = true};
  if (IsWrite(site)) return {.write = true};
  // To open a file may mean to create it, or to truncate it.
  if (!site.call.ends_with("sync"))
    return {.write = site.call.starts_with("open"), .names = true};
  const std::string inside = site.pattern + "/";
  bool is_directory = site.pattern == ".";
  bool is_written = false;
  for (const Site& other : all) {
    if (other.service != site.service || !other.is_file()) continue;
    is_directory |= other.pattern.starts_with(inside);
    is_written |= other.pattern == site.pattern && IsWrite(other);
  }
  return {.sync = !is_directory, .names = is_directory || !is_written};
}

void SiteTable::Add(const Site& site, std::map<Key, Site>* sites) {
  const auto [place, is_new] =
      sites->try_emplace(Key(site.service, site.call, site.pattern), site);
  if (is_new) return;
  Site& known = place->second;
  known.visits += site.visits;
  known.visits_before_load =
      std::max(known.visits_before_load, site.visits_before_load);
}

SiteTable::SiteName SiteTable::MakeSiteName(const Site& site,
                                            std::string text) {
  return {site.service, site.is_message(), std::move(text)};
}

void SiteTable::AddRun(const std::vector<Site>& reached) {
  if (reached.empty()) return;
  ++run_count_;
  std::set<SiteName> names;
  for (const Site& site : reached) {
    Add(site, &sites_);
    names.insert(MakeSiteName(site, site.pattern));
  }
  for (const SiteName& name : names) ++run_counts_by_name_[name];
}

std::vector<Site> SiteTable::Merged() const {
  const auto runs_with = [this](const Site& site) {
    return run_counts_by_name_.at(MakeSiteName(site, site.pattern));
  };
  std::map<SiteName, StringSet> unique_names_of;  // by pattern
  for (const auto& [key, site] : sites_) {
    if (runs_with(site) > 1) continue;
    for (std::string& pattern : SingleWildcardVariants(site.pattern))
      unique_names_of[MakeSiteName(site, std::move(pattern))].insert(
          site.pattern);
  }
  // Runs with the same timing may repeat a name that comes from the clock.
  const auto candidates = [&](const Site& site) {
    constexpr std::size_t kUniqueNamesOfRandomPattern = 3;
    std::vector<std::string> patterns;
    if (site.is_socket() || 2 * runs_with(site) > run_count_) return patterns;
    patterns = SingleWildcardVariants(site.pattern);
    std::erase_if(patterns, [&](const std::string& pattern) {
      return runs_with(site) > 1 &&
             unique_names_of[MakeSiteName(site, pattern)].size() <
                 kUniqueNamesOfRandomPattern;
    });
    return patterns;
  };
  // The names that each pattern stands for. A name may be a pattern already,
  // because its random word had a digit.
  std::map<SiteName, StringSet> names_of;
  for (const auto& [key, site] : sites_) {
    names_of[MakeSiteName(site, site.pattern)].insert(site.pattern);
    for (std::string& pattern : candidates(site))
      names_of[MakeSiteName(site, std::move(pattern))].insert(site.pattern);
  }
  std::map<Key, Site> merged;
  for (const auto& [key, site] : sites_) {
    Site general = site;
    std::size_t most = 1;
    for (const std::string& pattern : candidates(site)) {
      const std::size_t names = names_of.at(MakeSiteName(site, pattern)).size();
      std::string text = site.is_message() ? LongestLiteral(pattern) : pattern;
      if (names <= most || text.empty()) continue;
      most = names;
      general.pattern = std::move(text);
    }
    Add(general, &merged);
  }
  std::vector<Site> all;
  for (auto& [key, site] : merged) all.push_back(std::move(site));
  return all;
}

}  // namespace wringer::sim::swarm
