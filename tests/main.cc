// The main function of the GoogleTest programs.
//
//   PROGRAM [GoogleTest's options] [SOURCE...]
//
// With sources, such as tests/engine/wal/wal_test.cc, only the cases that they
// define run. It is an error if no case runs.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace {

// A case that a header defines belongs to no source, so it always runs.
bool IsSelected(const testing::TestInfo& test, std::span<char*> sources) {
  const std::string_view file = test.file();
  return !file.ends_with(".cc") ||
         std::ranges::any_of(sources, [&](const char* source) {
           return file.ends_with(source);
         });
}

// Extends GoogleTest's filter so that it excludes the cases of other sources.
std::string Narrowed(std::string filter, std::span<char*> sources) {
  if (!filter.contains('-')) filter += '-';
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      if (IsSelected(test, sources)) continue;
      filter.append(":").append(suite.name()).append(".").append(test.name());
    }
  }
  return filter;
}

// GoogleTest prints its filter after it has applied it. This puts the given one
// back by then, because the narrowed one has hundreds of names.
class FilterRestorer : public testing::EmptyTestEventListener {
 public:
  explicit FilterRestorer(std::string filter) : filter_(std::move(filter)) {}
  void OnTestProgramStart(const testing::UnitTest&) override {
    GTEST_FLAG_SET(filter, filter_);
  }

 private:
  const std::string filter_;
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::UnitTest& all = *testing::UnitTest::GetInstance();
  if (const std::span<char*> sources(argv + 1, argv + argc); !sources.empty()) {
    const std::string filter = GTEST_FLAG_GET(filter);
    all.listeners().Append(new FilterRestorer(filter));
    GTEST_FLAG_SET(filter, Narrowed(filter, sources));
  }
  const int code = RUN_ALL_TESTS();
  if (all.test_to_run_count() > 0) return code;
  std::fputs("No test case was selected.\n", stderr);
  return 1;
}
