// A small file format of its own: everything that scenarios and node files have
// in common, without their tables.
#include "engine/settings/binder.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/codecs.h"
#include "engine/settings/dump.h"
#include "engine/settings/parse_toml.h"

namespace wringer::settings {
namespace {

struct Engine {
  std::uint64_t cache = 1 << 20;
  bool direct = false;
  bool operator==(const Engine&) const = default;
};
struct Shelf {
  std::string name = "books";
  Nanos open = 5 * kSecond;
  std::uint32_t boards = 3;
  Engine engine;
  bool operator==(const Shelf&) const = default;
};

const Table& EngineTable() {
  static const Table kTable{
      .description = "The engine.",
      .fields =
          {Value<SizeCodec, &Engine::cache>("cache", "its cache").AtLeast(1024),
           Value<FlagCodec, &Engine::direct>("direct", "no page cache")},
      .defaults = DefaultOf<Engine>};
  return kTable;
}

const Table& ShelfTable() {
  static const Table kTable{
      .description = "A shelf.",
      .fields =
          {Value<TextCodec, &Shelf::name>("name", "of the shelf"),
           Value<DurationCodec, &Shelf::open>("open", "how long"),
           Value<Count32, &Shelf::boards>("boards", "how many").Between(1, 9),
           SubTable<&Shelf::engine>("engine", EngineTable)},
      .defaults = DefaultOf<Shelf>};
  return kTable;
}

// The shelf in `text`; `*messages` gets all that is wrong with it.
Shelf Read(const std::string& text, std::string* messages = nullptr) {
  DocValue document;
  DiagnosticLog log;
  EXPECT_FALSE(ParseToml(text, 0, &document));
  Shelf shelf;
  Bind(ShelfTable(), document, &shelf, &log);
  const std::string shown = Render(DiagnosticsOf(log, text, "shelf.toml"));
  if (messages != nullptr) *messages = shown;
  EXPECT_TRUE(messages != nullptr || shown.empty()) << shown;
  return shelf;
}

TEST(SettingsBinder, ReadsStandardInlineAndDottedTomlTables) {
  const Shelf wanted{.name = "maps",
                     .open = 90 * kSecond,
                     .boards = 4,
                     .engine = {.cache = 2 << 20, .direct = true}};
  EXPECT_EQ(Read("name = \"maps\"\nopen = \"1.5min\"\nboards = 4  # four\n"
                 "[engine]\ncache = \"2MiB\"\ndirect = true\n"),
            wanted);
  EXPECT_EQ(Read("name = 'maps'\nopen = \"90s\"\nboards = 4\n"
                 "engine = { cache = \"2048KiB\", direct = true }\n"),
            wanted);
  EXPECT_EQ(Read("name = \"maps\"\nopen = \"90s\"\nboards = 4\n"
                 "engine.cache = \"2MiB\"\nengine.direct = true\n"),
            wanted);
}

TEST(SettingsBinder, OmittedKeysKeepTheirDefaults) {
  EXPECT_EQ(Read(""), Shelf());
  EXPECT_EQ(Read("boards = 9").engine, Engine());
}

TEST(SettingsBinder, ReportsEveryErrorWithItsPositionAndASuggestion) {
  std::string messages;
  const Shelf shelf = Read(
      "name = 7\nopen = \"5 sec\"\nboards = 12\nbaords = 3\n"
      "[engine]\ncache = \"1B\"\nname = \"x\"\n",
      &messages);
  EXPECT_EQ(shelf, Shelf());  // wrong values change nothing
  for (const Slice part :
       {"shelf.toml:1:8", "must be a string", "shelf.toml:2:8",
        "did you mean \"5s\"?", "shelf.toml:3:10", "shelf.toml:4:1",
        "did you mean `boards`?", "shelf.toml:6:9",
        "belongs at the top of the file"}) {
    EXPECT_TRUE(absl::StrContains(messages, part)) << part << "\n" << messages;
  }
}

TEST(SettingsBinder, ErrorsBeyondTheLimitAreOnlyCounted) {
  std::string text;
  for (int i = 0; i < 150; ++i) absl::StrAppend(&text, "key", i, " = 1\n");
  std::string messages;
  Read(text, &messages);
  EXPECT_TRUE(absl::StrContains(messages, "and 50 more errors"));
}

TEST(SettingsBinder, DottedPathSetsASingleValue) {
  Shelf shelf;
  DiagnosticLog log;
  BindValue(ShelfTable(), "engine.cache", DocValue::String("4KiB", {}), &shelf,
            &log);
  EXPECT_EQ(shelf.engine.cache, 4096u);
  EXPECT_EQ(AllPaths(ShelfTable()),
            (std::vector<std::string>{"name", "open", "boards", "engine.cache",
                                      "engine.direct"}));
  EXPECT_EQ(FindField(ShelfTable(), "engine.chache"), nullptr);
  EXPECT_EQ(HelpForUnknownPath(ShelfTable(), "engine.chache"),
            "did you mean `engine.cache`?");
}

TEST(SettingsDump, RoundTripsAndCanOmitDefaultValues) {
  Shelf shelf;
  shelf.boards = 7;
  shelf.engine.direct = true;
  const std::string full = Dump(ShelfTable(), &shelf);
  EXPECT_TRUE(absl::StrContains(full, "cache = \"1MiB\""));
  EXPECT_EQ(Read(full), shelf);
  const Shelf standard;
  EXPECT_EQ(DumpDifferences(ShelfTable(), &shelf, &standard),
            "boards = 7\n\n[engine]\ndirect = true\n");
  EXPECT_EQ(DumpDifferences(ShelfTable(), &standard, &standard), "");
}

}  // namespace
}  // namespace wringer::settings
