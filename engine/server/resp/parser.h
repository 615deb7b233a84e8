// Parses the requests of Redis clients: arrays of bulk strings (each begins
// with its length), or inline commands (lines of words, which a person may
// type).
//
//   parser.Feed(bytes);
//   while (parser.Next() == Parser::Result::kCommand) { ... parser[0] ... }
//
// The parser is incremental: the input may be split anywhere, and complete
// arguments are parsed only once. It does no I/O. A command with too many or
// too large arguments is skipped without keeping its bytes, so the connection
// can continue. Errors use the texts of Redis; after an error, nothing more can
// be parsed.
#ifndef WR_ENGINE_SERVER_RESP_PARSER_H_
#define WR_ENGINE_SERVER_RESP_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::resp {

struct ParserLimits {
  std::size_t line_bytes = 64 << 10;  // inline commands and length lines
  std::size_t arguments = 256 << 10;
  std::size_t argument_bytes = 1 << 20;
  std::size_t command_bytes = 32 << 20;  // all arguments together
  // Whether a command above one of the last three limits is skipped. If not, it
  // is an error. The bytes of an inline command are limited only by
  // `line_bytes`, so that must be the smallest limit for bytes.
  bool skip_oversized = true;
};

// The limits of Redis. Anything larger is an error, and not skipped.
inline constexpr std::int64_t kMaxArguments = 1 << 20;
inline constexpr std::int64_t kMaxArgumentBytes = std::int64_t{512} << 20;

class Parser {
 public:
  enum class Result : std::uint8_t {
    kCommand,     // size() > 0 arguments, valid until the next Next()
    kTooLarge,    // a command was skipped; error() says why
    kIncomplete,  // the next command is not complete
    kError,       // error() says why
  };

  void set_limits(const ParserLimits& limits) { limits_ = limits; }
  void Feed(Slice bytes);
  // Drops the command that was returned before, and parses the next one.
  Result Next();

  std::size_t size() const { return arguments_.size(); }
  // Points into the parser until the next call of Feed or Next.
  Slice operator[](std::size_t i) const;
  // "Protocol error: invalid bulk length", or "value of 9 bytes: at most 8"
  const std::string& error() const {
    return error_.empty() ? skip_reason_ : error_;
  }
  // Whether no bytes have arrived after the command that was returned last.
  bool is_last_buffered() const { return parse_offset_ == buffer_.size(); }
  // Bytes of the command returned last, plus all bytes after it.
  std::size_t buffered_bytes() const { return buffer_.size() - command_start_; }

 private:
  struct Span {
    std::size_t begin = 0;  // from the start of the command
    std::size_t size = 0;
  };

  void DiscardCommand();
  Result Fail(Slice what);
  // The command is above a limit, for the reason `why`. Returns false if it
  // must not be skipped.
  bool TrySkipCommand(std::string why);
  // Returns false if the command has too many arguments and is not skipped.
  bool AcceptArgumentCount(std::size_t count);
  // Consumes the line at parse_offset_, which ends in "\r\n". False if it is
  // incomplete.
  bool TakeLine(Slice* line);
  Result ParseHeader();
  Result ParseArgument();
  Result ParseBulkLength();
  Result ParseInline();
  bool SplitWords(Slice line);

  ParserLimits limits_;
  std::string buffer_;
  std::size_t command_start_ = 0;  // start of the current command
  std::size_t parse_offset_ = 0;   // everything before this was parsed
  bool command_returned_ = false;  // the command was returned
  // Arguments left; -1: header not read yet.
  std::int64_t remaining_arguments_ = -1;
  // Size of the next argument; -1: not read yet.
  std::int64_t bulk_length_ = -1;
  std::size_t total_argument_bytes_ = 0;  // total size of the arguments so far
  std::vector<Span> arguments_;
  std::string skip_reason_;        // not empty: the command is being skipped
  std::size_t bytes_to_skip_ = 0;  // bytes that are left of a skipped argument
  bool inline_ = false;  // arguments are in inline_words_, not in buffer_
  std::string inline_words_;
  std::string error_;
};

}  // namespace wringer::resp

#endif  // WR_ENGINE_SERVER_RESP_PARSER_H_
