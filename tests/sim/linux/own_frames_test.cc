#include "sim/linux/tracer/own_frames.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

constexpr Slice kHostLibc = "/usr/lib/x86_64-linux-gnu/libc.so.6";
constexpr Slice kServerFile = "/usr/lib/db/bin/server";

// Each frame is a function and its file.
std::string OwnFramesOf(bool is_deliberate,
                        const std::vector<std::pair<Slice, Slice>>& stack) {
  OwnFrames own(is_deliberate);
  for (const auto& [function, file] : stack)
    own.Add(function, file, function.empty() ? "unnamed" : function);
  return absl::StrJoin(own.names(), " < ");
}

TEST(OwnFramesOfACrash, NoWordInAFunctionNameRemovesItsFrame) {
  for (const std::string name : {"abort_transaction", "terminate_session",
                                 "raise_limit", "Log::Fatal", "on_panic"}) {
    for (const bool is_deliberate : {false, true}) {
      EXPECT_EQ(OwnFramesOf(is_deliberate, {{name, kServerFile},
                                            {"main", kServerFile},
                                            {"", kHostLibc},
                                            {"_start", kServerFile}}),
                name + " < main");
    }
  }
}

TEST(OwnFramesOfACrash, LibrariesOfTheHostContributeOnlyExportedNames) {
  EXPECT_EQ(
      OwnFramesOf(false, {{"__memmove_avx_unaligned", kHostLibc},
                          {"", "/usr/lib/librocksdb.so.7"},
                          {"", ""},
                          {"rocksdb::DB::Put", "/usr/lib/librocksdb.so.7"},
                          {"", "/home/me/libplugin.so"},
                          {"", kServerFile},
                          {"serve", kServerFile}}),
      "rocksdb::DB::Put < unnamed < unnamed");
}

TEST(OwnFramesOfACrash, StaticRuntimeIsLeftOutOnlyOnTopOfADeliberateAbort) {
  const std::vector<std::pair<Slice, Slice>> stack = {
      {"abort", kServerFile},
      {"__assert_fail", kServerFile},
      {"append", kServerFile},
      {"__db_commit", kServerFile}};
  EXPECT_EQ(OwnFramesOf(true, stack), "append < __db_commit");
  EXPECT_EQ(OwnFramesOf(false, {stack[3], stack[2]}), "__db_commit < append");
}

}  // namespace
}  // namespace wringer::sim
