// The sequence diagram of a run's page.
#include "reports/render/figures/sequence_figure.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace wringer::reports {
namespace {

std::size_t Occurrences(const std::string& html, const char* part) {
  const std::vector<std::string> pieces = absl::StrSplit(html, part);
  return pieces.size() - 1;
}

std::string OfMessage(std::vector<std::int64_t> arrivals) {
  return SequenceFigure(
      {"n1", "n2"},
      {{.to = 1, .arrivals_ns = std::move(arrivals), .text = "{}"}});
}

TEST(SequenceFigure, DrawsOneArrowPerMessageDelivery) {
  constexpr char kArrow[] = "class=\"line before\"";
  EXPECT_EQ(Occurrences(OfMessage({5}), kArrow), 1u);
  EXPECT_TRUE(absl::StrContains(OfMessage({5}), "n1 → n2 {}"));
  EXPECT_EQ(Occurrences(OfMessage({5, 9}), kArrow), 2u);
  EXPECT_TRUE(absl::StrContains(OfMessage({5, 9}), "(duplicated)"));
  EXPECT_EQ(Occurrences(OfMessage({}), kArrow), 0u);
  EXPECT_EQ(Occurrences(OfMessage({}), "line dashed"), 1u);
  EXPECT_TRUE(absl::StrContains(OfMessage({}), "(not received)"));
}

// Rows are 20 pixels high, and the lane of n2 is at x = 144.
TEST(SequenceFigure, ArrowEndsAtTheRowOfItsArrivalTime) {
  const auto arriving = [](std::int64_t at_ns) {
    return SequenceFigure({"n1", "n2"},
                          {{.to = 1, .arrivals_ns = {at_ns}},
                           {.kind = SequenceRow::kLog, .at_ns = 10},
                           {.kind = SequenceRow::kLog, .at_ns = 20}});
  };
  EXPECT_TRUE(absl::StrContains(arriving(0), "M144 20l"));
  EXPECT_TRUE(absl::StrContains(arriving(15), "M144 40l"));
  EXPECT_TRUE(absl::StrContains(arriving(99), "M144 60l"));
}

TEST(SequenceFigure, RowFilterKeepsFaultsAndHighlightedRows) {
  const std::string html = SequenceFigure(
      {"n1", "n2"}, {{.to = 1, .arrivals_ns = {1}, .is_routine = true},
                     {.to = 1, .in_proof = true},
                     {.kind = SequenceRow::kFault},
                     {.kind = SequenceRow::kLog, .at_ns = 2}});
  EXPECT_EQ(Occurrences(html, "<g data-row=\"routine\">"), 1u);
  EXPECT_EQ(Occurrences(html, "<g data-row=\"kept\">"), 2u);
  EXPECT_EQ(Occurrences(html, "<g data-row>"), 1u);
  EXPECT_EQ(Occurrences(html, "<g data-next=\"3\">"), 1u);
  EXPECT_EQ(Occurrences(html, "<g "), Occurrences(html, "</g>"));
}

TEST(SequenceFigure, EscapesHtmlInProgramOutput) {
  const std::string html = SequenceFigure(
      {"<b>"},
      {{.kind = SequenceRow::kLog, .text = "<script>", .in_proof = true},
       {.kind = SequenceRow::kFault, .text = "crash"}});
  EXPECT_FALSE(absl::StrContains(html, "<script>"));
  EXPECT_FALSE(absl::StrContains(html, "<b>"));
  EXPECT_EQ(Occurrences(html, "class=\"band\""), 1u);
  EXPECT_EQ(Occurrences(html, "class=\"band hit\""), 1u);
}

}  // namespace
}  // namespace wringer::reports
