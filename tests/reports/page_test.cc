// The HTML page: what users write stays text, data comes back as it went in,
// and a large run stays below the limit and says what was left out.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "reports/render/gallery.h"
#include "reports/render/html.h"
#include "reports/render/html_data.h"
#include "reports/render/html_text.h"
#include "reports/render/shorten.h"
#include "tests/reports/page_sample.h"

namespace wringer::reports {
namespace {

std::size_t Occurrences(const std::string& text, const std::string& of) {
  std::size_t count = 0;
  for (std::size_t at = text.find(of); at != std::string::npos;
       at = text.find(of, at + 1)) {
    ++count;
  }
  return count;
}

TEST(HtmlReport, EscapesHtml) {
  EXPECT_EQ(HtmlEscaped("a<b>&\"c\""), "a&lt;b&gt;&amp;&quot;c&quot;");
  EXPECT_EQ(HtmlEscaped("\xff"
                        "k"),
            "\ufffdk")
      << "a key may be any bytes";
}

TEST(HtmlReport, UserTextCannotInjectScripts) {
  const std::string page = RunPage(SampleReport(300));
  EXPECT_FALSE(absl::StrContains(page, "alert('x')</script>"));
  EXPECT_FALSE(absl::StrContains(page, "<script>alert"));
  // Its own: the data, three tables, and the code.
  EXPECT_EQ(Occurrences(page, "</script>"), 5u);
  EXPECT_FALSE(absl::StrContains(page, "<!--wringer:")) << "a mark is left";
}

TEST(HtmlReport, BackticksAreRenderedAsCodeElements) {
  RunReport report = SampleReport(300);
  report.what = "c1 sent `read<1>` to n2.";
  report.why = "One ` stays.";
  const std::string page = RunPage(report);
  EXPECT_TRUE(absl::StrContains(page, "sent <code>read&lt;1&gt;</code> to"));
  EXPECT_TRUE(absl::StrContains(page, "One ` stays."));
}

TEST(HtmlReport, VerdictAppearsBeforeAnyScript) {
  const std::string page = RunPage(SampleReport(300));
  const std::size_t script = page.find("<script");
  EXPECT_LT(page.find("FAIL"), script);
  EXPECT_LT(page.find("Client 2 reads."), script);
  EXPECT_LT(page.find("wringer run"), script);
}

TEST(HtmlReport, ShowsShardOwnershipOverTime) {
  RunReport report = SampleReport(300);
  EXPECT_FALSE(absl::StrContains(RunPage(report), "Shards over time"));
  report.shards = {
      {.begin = "",
       .end = "m",
       .keys = {},
       .group = 2,
       .to_ns = report.end_ns / 2},
      {.begin = "m", .end = "", .keys = {}, .group = 3, .to_ns = report.end_ns},
      {.begin = "",
       .end = "m",
       .keys = {},
       .group = 3,
       .from_ns = report.end_ns / 2,
       .to_ns = report.end_ns}};
  const std::string page = RunPage(report);
  EXPECT_TRUE(absl::StrContains(page, "Shards over time"));
  EXPECT_EQ(Occurrences(page, "<rect"), 3u);
  EXPECT_TRUE(absl::StrContains(page, ">group 2<"));
}

TEST(Gallery, EachScenarioIsListedUnderExactlyOneTopic) {
  const std::vector<GalleryItem> items = {
      {.path = "gallery/a.toml",
       .name = "Lost <b>",
       .about = {},
       .tags = {"gallery", "durability"},
       .shown_violation = "safety/lost-ack",
       .command = "run a",
       .page_url = "a.html"},
      {.path = "gallery/b.toml",
       .name = "Moved",
       .about = {},
       .tags = {"gallery", "durability", "shards"},
       .shown_violation = {},
       .command = "run b",
       .page_url = {}}};
  const std::string page = GalleryPage(items);
  EXPECT_TRUE(absl::StrContains(page, "<a href=\"a.html\">Lost &lt;b&gt;</a>"));
  EXPECT_EQ(Occurrences(page, "<li><h3>"), 2u);
  EXPECT_EQ(Occurrences(page, "<section id=\"topic-"), 2u);
  const std::string text = GalleryText(items, {.width = 80});
  EXPECT_LT(text.find("Lost writes"), text.find("a.toml"));
  EXPECT_LT(text.find("a.toml"), text.find("Sharding"));
  EXPECT_LT(text.find("Sharding"), text.find("b.toml"));
}

TEST(HtmlReport, OutputIsDeterministic) {
  EXPECT_EQ(RunPage(SampleReport(300)), RunPage(SampleReport(300)));
}

TEST(HtmlReport, LargeRunIsTruncatedToTheSizeLimitWithANotice) {
  const RunReport report = SampleReport(30'000);
  const std::string whole = RunPage(report);
  EXPECT_FALSE(absl::StrContains(whole, "To keep this file small"));
  const std::size_t limit = whole.size() - whole.size() / 6;
  const std::string cut = RunPage(report, limit);
  EXPECT_LE(cut.size(), limit);
  EXPECT_TRUE(absl::StrContains(cut, "To keep this file small"));
}

TEST(HtmlReport, ScanDescriptionsAreDroppedWithTheirOperations) {
  RunReport report = SampleReport(30'000);
  const std::size_t limit = RunPage(report).size();
  for (ReportOperation& op : report.operations) {
    op.multi_key = true;
    op.key = static_cast<std::uint32_t>(report.call_texts.size());
    report.call_texts.push_back({"scan", std::to_string(op.id * op.id)});
  }
  EXPECT_GT(RunPage(report).size(), limit);
  EXPECT_LE(RunPage(report, limit).size(), limit);
}

TEST(ShortenReport, KeepsTheLastOperationsOfALongFailure) {
  RunReport report = SampleReport(3'000);
  report.stories[0].from_ns = 0;
  report.stories[0].to_ns = report.end_ns;
  EXPECT_GE(ShortenReport(report, 100, 0).operations.size(), 100u);
}

TEST(ShortenReport, KeepsOperationsThatTheExplanationRefersTo) {
  const RunReport report = SampleReport(3'000);
  const RunReport shorter = ShortenReport(report, 100, 0);
  EXPECT_LT(shorter.operations.size(), 200u);
  ASSERT_EQ(shorter.stories.size(), 1u);
  for (std::size_t i = 0; i < report.stories[0].steps.size(); ++i) {
    const std::int32_t before = report.stories[0].steps[i].operation;
    const std::int32_t after = shorter.stories[0].steps[i].operation;
    if (before == kNoIndex) {
      EXPECT_EQ(after, kNoIndex);
      continue;
    }
    ASSERT_GE(after, 0);
    EXPECT_EQ(report.operations[static_cast<std::size_t>(before)].id,
              shorter.operations[static_cast<std::size_t>(after)].id);
  }
}

}  // namespace
}  // namespace wringer::reports
