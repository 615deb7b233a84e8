#include "reports/render/gallery.h"

#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"

namespace wringer::reports {
namespace {

struct Topic {
  const char* title;
  const char* question;
  // A scenario belongs to the topic with the highest rank among those that
  // share a tag with it.
  int rank;
  std::vector<Slice> tags;
};

const std::vector<Topic>& Topics() {
  static const auto* const topics = new std::vector<Topic>{
      {"Lost writes",
       "When is an acknowledged write really safe?",
       1,
       {"durability", "failover", "semi-sync"}},
      {"Stale reads",
       "What may a client read?",
       4,
       {"reads", "staleness", "visibility"}},
      {"Two leaders",
       "Which node leads during a network partition?",
       5,
       {"split-brain", "config", "detector"}},
      {"Clocks", "What if clocks are wrong?", 6, {"clocks", "lease"}},
      {"Disks",
       "What if a disk loses writes, corrupts data or fills up?",
       2,
       {"disk", "wal", "storage", "lsm"}},
      {"Leaderless replication",
       "What do quorums guarantee?",
       3,
       {"quorum", "hints", "deletes", "abd"}},
      {"Membership changes",
       "How does a cluster change its members?",
       7,
       {"membership", "scale", "swim"}},
      {"Sharding", "How are keys distributed across groups?", 8, {"shards"}},
      {"Transactions", "What do isolation levels allow?", 9, {"transactions"}},
      {"Elections and logs", "What keeps the logs consistent?", 0, {}}};
  return *topics;
}

bool HasTopicTag(const GalleryItem& item, const Topic& topic) {
  if (topic.tags.empty()) return true;
  return absl::c_find_first_of(item.tags, topic.tags) != item.tags.end();
}

const Topic* TopicOf(const GalleryItem& item) {
  const Topic* best = nullptr;
  for (const Topic& topic : Topics()) {
    if (!HasTopicTag(item, topic)) continue;
    if (best == nullptr || topic.rank > best->rank) best = &topic;
  }
  return best;
}

std::vector<const GalleryItem*> ItemsOf(const Topic& topic,
                                        const std::vector<GalleryItem>& items) {
  std::vector<const GalleryItem*> out;
  for (const GalleryItem& item : items) {
    if (TopicOf(item) == &topic) out.push_back(&item);
  }
  return out;
}

std::string ViolationText(const GalleryItem& item) {
  return std::string(absl::StripPrefix(item.shown_violation, "safety/"));
}

std::string ItemElement(const GalleryItem& item) {
  const std::string name = HtmlEscaped(item.name);
  return absl::StrCat(
      "<li><h3>",
      item.page_url.empty()
          ? name
          : absl::StrCat("<a href=\"", HtmlEscaped(item.page_url), "\">", name,
                         "</a>"),
      item.shown_violation.empty()
          ? ""
          : absl::StrCat(" <span class=\"shows\">shows ",
                         HtmlEscaped(ViolationText(item)), "</span>"),
      "</h3>\n<p>", HtmlEscaped(item.about), "</p><code>",
      HtmlEscaped(item.command), "</code></li>\n");
}

}  // namespace

std::string GalleryText(const std::vector<GalleryItem>& items,
                        const Style& style) {
  constexpr std::size_t kFileColumns = 34;
  std::string out;
  for (const Topic& topic : Topics()) {
    const auto own = ItemsOf(topic, items);
    if (own.empty()) continue;
    absl::StrAppend(&out, out.empty() ? "" : "\n",
                    style.Colorize(Color::kBold, topic.title), "  ",
                    style.Colorize(Color::kDim, topic.question), "\n");
    for (const GalleryItem* item : own) {
      const Slice file = Slice(item->path).substr(item->path.rfind('/') + 1);
      const auto lines =
          WrapLines(item->name, std::size_t(style.width) - kFileColumns - 3);
      absl::StrAppend(&out, "  ", PadRight(file, kFileColumns), " ", lines[0],
                      "\n");
      for (std::size_t i = 1; i < lines.size(); ++i) {
        absl::StrAppend(&out, std::string(kFileColumns + 3, ' '), lines[i],
                        "\n");
      }
    }
  }
  return out;
}

std::string GalleryPage(const std::vector<GalleryItem>& items) {
  std::string index;
  std::string sections;
  for (std::size_t i = 0; i < Topics().size(); ++i) {
    const Topic& topic = Topics()[i];
    const auto own = ItemsOf(topic, items);
    if (own.empty()) continue;
    absl::StrAppend(&index, "<a href=\"#topic-", i, "\">", topic.title,
                    " <span class=\"t\">", own.size(), "</span></a>\n");
    absl::StrAppend(&sections, "<section id=\"topic-", i, "\"><h2>",
                    topic.title, "</h2><p class=\"note\">", topic.question,
                    "</p>\n<ul>\n");
    for (const GalleryItem* item : own) {
      absl::StrAppend(&sections, ItemElement(*item));
    }
    absl::StrAppend(&sections, "</ul></section>\n");
  }
  return FilledTemplate(
      "<title>Gallery of failures</title>",
      absl::StrCat(
          "<main class=\"gallery\">\n<header><h1>What can go wrong "
          "with a replicated database</h1>\n<p>",
          items.size(),
          " examples, each showing one effect. Every run is reproducible.</p>\n"
          "<nav aria-label=\"Topics\">\n",
          index, "</nav></header>\n", sections, "</main>\n"));
}

}  // namespace wringer::reports
