// Requests cut anywhere, errors with the texts of Redis, and replies in both
// protocols.
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "engine/base/coding.h"
#include "engine/server/resp/commands.h"
#include "engine/server/resp/parser.h"
#include "engine/server/resp/reply.h"
#include "engine/server/resp/writer.h"

namespace wringer::resp {
namespace {

// Every command as "a|b|c", and the error if there is one.
std::vector<std::string> ParseAll(Slice bytes, std::size_t piece) {
  Parser parser;
  std::vector<std::string> found;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    parser.Feed(bytes.substr(at, piece));
    Parser::Result result = parser.Next();
    for (; result == Parser::Result::kCommand; result = parser.Next()) {
      std::string words(parser[0]);
      for (std::size_t i = 1; i < parser.size(); ++i) {
        words += "|" + std::string(parser[i]);
      }
      found.push_back(words);
    }
    if (result == Parser::Result::kError) {
      found.push_back(parser.error());
      break;
    }
  }
  return found;
}

TEST(RespParser, LargeBufferIsFreedWithoutWaitingForMoreInput) {
  const auto allocated = [] {
    return ::mallinfo2().uordblks + ::mallinfo2().hblkhd;
  };
  const std::size_t before = allocated();
  Parser parser;
  parser.Feed(std::string(4 << 20, '\n') + "*2\r\n$3\r\nGET\r\n$1\r\n");
  EXPECT_EQ(parser.Next(), Parser::Result::kIncomplete);
  EXPECT_LT(allocated(), before + (1 << 20));
  parser.Feed("k\r\n");
  ASSERT_EQ(parser.Next(), Parser::Result::kCommand);
  EXPECT_EQ(parser[0], "GET");
  EXPECT_EQ(parser[1], "k");
}

TEST(RespParser, HandlesInputSplitAtAnyByte) {
  const std::string bytes =
      "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\na\r\nb\r\n"
      "PING\r\n\r\n*0\r\n*-1\r\n*1\r\n$0\r\n\r\n"
      "set 'a b' \"c\\x41\\n\"\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
  const std::vector<std::string> expected = {"SET|k|a\r\nb", "PING", "",
                                             "set|a b|cA\n", "GET|k"};
  for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
    EXPECT_EQ(ParseAll(bytes, piece), expected) << "pieces of " << piece;
  }
}

TEST(RespParser, OversizedCommandIsSkippedWithoutBuffering) {
  const std::string value(3000, 'x');
  const std::string large =
      "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3000\r\n" + value + "\r\n";
  const std::string many =
      "*4\r\n$3\r\nDEL\r\n$1\r\na\r\n$1\r\nb\r\n$0\r\n\r\n";
  const std::string bytes = large + "PING\r\n" + many + large + "QUIT\r\n";
  for (const unsigned piece : {1u, 7u, 100u, 2999u, 9000u}) {
    Parser parser;
    parser.set_limits({.arguments = 3, .argument_bytes = 2000});
    std::vector<std::string> found;
    std::size_t most = 0;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      parser.Feed(Slice(bytes).substr(at, piece));
      for (auto next = parser.Next(); next != Parser::Result::kIncomplete;
           next = parser.Next()) {
        ASSERT_NE(next, Parser::Result::kError);
        found.push_back(next == Parser::Result::kCommand
                            ? std::string(parser[0])
                            : parser.error());
      }
      most = std::max(most, parser.buffered_bytes());
    }
    const std::string refused = "value of 3000 bytes: at most 2000";
    EXPECT_EQ(found, (std::vector<std::string>{
                         refused, "PING", "command of 4 arguments: at most 3",
                         refused, "QUIT"}));
    EXPECT_LT(most, piece + 100);
  }
}

TEST(RespParser, ArgumentLimitAppliesToInlineCommands) {
  for (const bool skips : {true, false}) {
    Parser parser;
    parser.set_limits({.arguments = 3, .skip_oversized = skips});
    parser.Feed("DEL a b c\r\nDEL a b\r\n");
    using enum Parser::Result;
    EXPECT_EQ(parser.Next(), skips ? kTooLarge : kError);
    EXPECT_EQ(parser.Next(), skips ? kCommand : kError);
  }
}

TEST(RespParser, ProtocolErrorsMatchRedis) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"*x\r\n", "invalid multibulk length"},
      {"*99999999\r\n", "invalid multibulk length"},
      {"*1\r\n:3\r\n", "expected '$', got ':'"},
      {"*1\r\n$-5\r\n", "invalid bulk length"},
      {"*1\r\n$999999999999\r\n", "invalid bulk length"},
      {"GET \"a\r\n", "unbalanced quotes in request"},
      {std::string(70'000, 'x'), "too big inline request"},
      {std::string(70'000, 'x') + "\n", "too big inline request"},
      {"*" + std::string(70'000, '1'), "too big mbulk count string"},
      {"*1\r\n$" + std::string(70'000, '1'), "too big bulk count string"},
  };
  for (const auto& [bytes, error] : cases) {
    EXPECT_EQ(ParseAll(bytes, bytes.size()),
              (std::vector<std::string>{"Protocol error: " + error}));
  }
}

TEST(Number, OnlyCanonicalIntegersAreParsed) {
  EXPECT_EQ(ParseInteger("-9223372036854775808"), INT64_MIN);
  EXPECT_EQ(ParseInteger("0"), 0);
  for (const Slice bad :
       {"", "-", "+1", " 1", "1 ", "01", "-0", "1.5", "9223372036854775808"}) {
    EXPECT_FALSE(ParseInteger(bad).has_value()) << bad;
  }
}

TEST(RespWriter, NullsAndMapsDependOnTheProtocol) {
  std::string two;
  std::string three;
  for (const int protocol : {2, 3}) {
    Writer out(protocol, protocol == 2 ? &two : &three);
    out.Null();
    out.Map(1);
    out.Error("ERR a\r\nb");
  }
  EXPECT_EQ(two, "$-1\r\n*2\r\n-ERR a  b\r\n");
  EXPECT_EQ(three, "_\r\n%1\r\n-ERR a  b\r\n");
}

TEST(RespReply, RoundTripsAndWaitsForIncompleteInput) {
  for (const int protocol : {2, 3}) {
    std::string bytes;
    Writer out(protocol, &bytes);
    out.Array(3);
    out.Bulk("a\r\nb");
    out.Null();
    out.Map(1);
    out.Integer(-7);
    out.VerbatimString("text");
    out.Error("ERR no");
    Reply reply;
    Slice rest = bytes;
    ASSERT_TRUE(*TakeReply(&rest, &reply));
    ASSERT_EQ(reply.items.size(), 3u);
    EXPECT_EQ(reply.items[0].text, "a\r\nb");
    EXPECT_EQ(reply.items[1].kind, Reply::Kind::kNull);
    EXPECT_EQ(reply.items[2].items[0].number, -7);
    const std::size_t first = bytes.size() - rest.size();
    ASSERT_TRUE(*TakeReply(&rest, &reply));
    EXPECT_EQ(reply.kind, Reply::Kind::kError);
    EXPECT_EQ(reply.text, "ERR no");
    EXPECT_TRUE(rest.empty());
    for (std::size_t size = 0; size < first; ++size) {
      Slice part = Slice(bytes).substr(0, size);
      EXPECT_FALSE(*TakeReply(&part, &reply)) << size;
      EXPECT_EQ(part.size(), size);
    }
  }
}

TEST(RespReply, MalformedRepliesAreRejected) {
  for (const Slice bad : {"hello\r\n", "\r\n", ":x\r\n", "$-2\r\n",
                          "$1\r\nabc\r\n", "*99999999999\r\n"}) {
    Slice rest = bad;
    Reply reply;
    EXPECT_FALSE(TakeReply(&rest, &reply).ok()) << bad;
  }
}

TEST(Commands, EveryCommandIsFoundByItsNameInAnyCase) {
  for (const CommandInfo& command : AllCommands()) {
    EXPECT_EQ(FindCommand(command.name), &command) << command.name;
  }
  EXPECT_NE(FindCommand("gEt"), nullptr);
  EXPECT_EQ(FindCommand("lpush"), nullptr);
  EXPECT_TRUE(
      absl::StartsWith(WhyUnsupported("LPUSH"),
                       "Wringer has only strings and hashes, not lists"));
  EXPECT_EQ(WhyUnsupported("nonsense"), "");
}

}  // namespace
}  // namespace wringer::resp
