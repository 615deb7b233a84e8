// The memmove of the `wringer` command, which copies long ranges in pieces.
#include <cstddef>
#include <cstring>
#include <string>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace wringer {
namespace {

TEST(LongCopies, AreRightForAnyLengthAndOverlap) {
  RandomStream random(1);
  std::string before(20'000, '\0');
  for (char& byte : before) byte = static_cast<char>(random.Next());
  const std::size_t from = 8'000;
  for (const std::size_t bytes : {0u, 1u, 2048u, 2049u, 4096u, 5'000u}) {
    for (const std::size_t to :
         {0u, 7'999u, 8'000u, 8'001u, 10'048u, 12'999u, 13'000u}) {
      std::string expected = before;
      for (std::size_t i = 0; i < bytes; ++i)
        expected[to + i] = before[from + i];
      std::string text = before;
      EXPECT_EQ(std::memmove(&text[to], &text[from], bytes), &text[to]);
      EXPECT_TRUE(text == expected) << bytes << " bytes to " << to;
    }
  }
}

}  // namespace
}  // namespace wringer
