// Commands about the connection and the server.
#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/server/gateway/connection.h"
#include "engine/server/gateway/expiry.h"
#include "engine/server/gateway/glob.h"

namespace wringer::gateway {

using resp::Access;
using resp::CommandId;
using resp::CommandInfo;
using resp::Writer;

namespace {

// The Redis version whose commands are offered. Clients use it to decide which
// commands they may send.
constexpr Slice kRedisVersion = "7.0.15";

std::string Upper(Slice text) { return absl::AsciiStrToUpper(text); }

void WriteCommandSpec(const CommandInfo& command, Writer& out) {
  const bool writes = command.access == Access::kWrite;
  const bool reads = command.access == Access::kRead;
  out.Array(10);
  out.Bulk(command.name);
  out.Integer(command.arity);
  out.Set(writes || reads ? 1 : 0);
  if (writes || reads) out.Simple(writes ? "write" : "readonly");
  out.Integer(command.first_key);
  out.Integer(command.last_key);
  out.Integer(command.key_step);
  out.Set(1);
  out.Simple(absl::StrCat("@", command.group));
  for (int i = 0; i < 3; ++i) out.Array(0);  // tips, key rules, subcommands
}

void WriteCommandDocs(const CommandInfo& command, Writer& out) {
  out.Bulk(command.name);
  out.Map(2);
  out.Bulk("summary");
  out.Bulk(command.summary);
  out.Bulk("group");
  out.Bulk(command.group);
}

void UnknownSubcommand(Slice command, Slice word, Writer& out) {
  out.Error(absl::StrCat("ERR unknown subcommand '", word.substr(0, 128),
                         "' of ", command));
}

// True if the arguments may contain a password, which SLOWLOG must not show.
// CONFIG SET requirepass is refused, but a client may still send it.
bool MayHavePassword(resp::CommandId id) {
  return id == resp::CommandId::kAuth || id == resp::CommandId::kHello ||
         id == resp::CommandId::kAcl || id == resp::CommandId::kConfig;
}

// Returns the error if a client may not give itself this name, else null.
const char* ClientNameError(Slice name) {
  // Limit the length, because held_bytes() does not count names.
  if (name.size() > 1024) return "ERR Client names have at most 1024 bytes.";
  // CLIENT LIST separates its fields with spaces, and its clients with
  // newlines.
  const bool plain = std::all_of(name.begin(), name.end(),
                                 [](char c) { return c > ' ' && c <= '~'; });
  if (plain) return nullptr;
  return "ERR Client names cannot contain spaces, newlines or special "
         "characters.";
}

}  // namespace

std::string Connection::ExecuteLocal(const CommandInfo& command) {
  std::string reply;
  Writer out(protocol_, &reply);
  switch (command.id) {
    case CommandId::kAcl:
      HandleAcl(out);
      break;
    case CommandId::kAuth:
      HandleAuth(out);
      break;
    case CommandId::kClient:
      HandleClient(out);
      break;
    case CommandId::kCommand:
      HandleCommand(out);
      break;
    case CommandId::kCluster:
      HandleCluster(out);
      break;
    case CommandId::kConfig:
      HandleConfig(out);
      break;
    case CommandId::kEcho:
      out.Bulk(parser_[1]);
      break;
    case CommandId::kGroup:
      HandleGroup(out);
      break;
    case CommandId::kHello:
      HandleHello(out);
      break;
    case CommandId::kInfo:
      HandleInfo(out);
      break;
    case CommandId::kLevels:
      HandleLevels(out);
      break;
    case CommandId::kReadonly:
    case CommandId::kReadwrite:
      SetReadonly(command.id == CommandId::kReadonly, out);
      break;
    case CommandId::kQuit:
      out.Simple("OK");
      closing_ = true;
      break;
    case CommandId::kReset:
      protocol_ = 2;
      name_.clear();
      LogOut();
      read_level_ = gateway_->options.read_level;
      write_level_ = gateway_->options.write_level;
      transaction_.reset();
      Unwatch();
      out.Simple("RESET");
      break;
    case CommandId::kSelect:
      HandleSelect(out);
      break;
    case CommandId::kSlowlog:
      HandleSlowLog(out);
      break;
    case CommandId::kTime:
      HandleTime(out);
      break;
    default:
      HandlePing(out);
  }
  return reply;
}

void Connection::HandlePing(Writer& out) const {
  if (parser_.size() > 2) {
    return out.Error("ERR wrong number of arguments for 'ping' command");
  }
  parser_.size() == 1 ? out.Simple("PONG") : out.Bulk(parser_[1]);
}

void Connection::HandleSelect(Writer& out) const {
  const std::optional<std::int64_t> index = ParseInteger(parser_[1]);
  if (!index) return out.Error(kNotInteger);
  if (*index != 0) return out.Error("ERR DB index is out of range");
  out.Simple("OK");
}

void Connection::HandleTime(Writer& out) const {
  const Nanos now = gateway_->env->clock->Wall();
  out.Array(2);
  out.Bulk(absl::StrCat(now / kSecond));
  out.Bulk(absl::StrCat(now % kSecond / kMicrosecond));
}

// ---- the connection ----

void Connection::HandleHello(Writer& out) {
  std::size_t i = 1;
  int protocol = protocol_;
  if (parser_.size() > 1) {
    if (parser_[1] != "2" && parser_[1] != "3") {
      return out.Error("NOPROTO unsupported protocol version");
    }
    protocol = parser_[1] == "3" ? 3 : 2;
    i = 2;
  }
  std::optional<Slice> name;
  std::optional<Slice> user;
  while (i < parser_.size()) {
    const std::string word = Upper(parser_[i]);
    if (word == "AUTH" && i + 2 < parser_.size()) {
      user = parser_[i + 1];
      if (!MayLogIn(*user)) return out.Error(kWrongPassword);
      i += 3;
    } else if (word == "SETNAME" && i + 1 < parser_.size()) {
      name = parser_[i + 1];
      if (const char* why = ClientNameError(*name)) return out.Error(why);
      i += 2;
    } else {
      return out.Error(absl::StrCat("ERR Syntax error in HELLO option '",
                                    parser_[i].substr(0, 128), "'"));
    }
  }
  if (!authenticated_ && !user) {
    return out.Error(
        "NOAUTH HELLO must be called with the client already authenticated, "
        "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
        "authenticate the client and select the RESP protocol version at the "
        "same time");
  }
  if (name) name_ = std::string(*name);
  if (user) LogInAs(*user);
  protocol_ = protocol;
  std::string reply;
  Writer hello(protocol_, &reply);
  hello.Map(7);
  hello.Bulk("server");
  hello.Bulk("redis");
  hello.Bulk("version");
  hello.Bulk(kRedisVersion);
  hello.Bulk("proto");
  hello.Integer(protocol_);
  hello.Bulk("id");
  hello.Integer(std::int64_t(id_));
  hello.Bulk("mode");
  hello.Bulk(gateway_->options.redirect ? "cluster" : "standalone");
  hello.Bulk("role");
  hello.Bulk("master");
  hello.Bulk("modules");
  hello.Array(0);
  out.Encoded(reply);
}

void Connection::SetName(Slice name, Writer& out) {
  if (const char* why = ClientNameError(name)) return out.Error(why);
  name_ = std::string(name);
  out.Simple("OK");
}

std::string Connection::Describe() const {
  const Nanos age = gateway_->env->clock->Monotonic() - connected_at_;
  const std::size_t input = parser_.buffered_bytes();
  const std::size_t output = sink_->output()->size();
  return absl::StrCat(
      "id=", id_, " addr=", address_, " name=", name_, " age=", age / kSecond,
      " idle=0 flags=N db=0 sub=0 psub=0 multi=",
      transaction_ ? std::int64_t(transaction_->run.items.size()) : -1,
      " qbuf=", input, " qbuf-free=0 argv-mem=0 obl=", output,
      " oll=0 omem=0 tot-mem=", input + output, " events=r cmd=client",
      " user=", user_, " redir=-1 resp=", protocol_, " lib-name=", library_,
      " lib-ver=", library_version_);
}

void Connection::HandleClient(Writer& out) {
  const std::string word = Upper(parser_[1]);
  const std::size_t size = parser_.size();
  if (word == "ID" && size == 2) {
    out.Integer(std::int64_t(id_));
  } else if (word == "GETNAME" && size == 2) {
    name_.empty() ? out.Null() : out.Bulk(name_);
  } else if (word == "SETNAME" && size == 3) {
    SetName(parser_[2], out);
  } else if (word == "SETINFO" && size == 4) {
    const std::string field = Upper(parser_[2]);
    if (field != "LIB-NAME" && field != "LIB-VER") {
      return out.Error("ERR Unrecognized option");
    }
    if (const char* why = ClientNameError(parser_[3])) return out.Error(why);
    (field == "LIB-NAME" ? library_ : library_version_) =
        std::string(parser_[3]);
    out.Simple("OK");
  } else if (word == "INFO" && size == 2) {
    out.VerbatimString(absl::StrCat(Describe(), "\n"));
  } else if (word == "LIST" && size == 2) {
    std::string lines;
    for (const auto& [id, connection] : gateway_->connections) {
      absl::StrAppend(&lines, connection->Describe(), "\n");
    }
    out.VerbatimString(lines);
  } else if (word == "KILL" && size >= 3) {
    KillClients(out);
  } else {
    UnknownSubcommand("CLIENT", parser_[1], out);
  }
}

// CLIENT KILL address, or CLIENT KILL ID id.
void Connection::KillClients(Writer& out) {
  const bool by_id = parser_.size() == 4 && Upper(parser_[2]) == "ID";
  if (!by_id && parser_.size() != 3) return out.Error("ERR syntax error");
  for (const auto& [id, connection] : gateway_->connections) {
    const bool hit = by_id ? absl::StrCat(id) == parser_[3]
                           : connection->address_ == parser_[2];
    if (!hit) continue;
    if (connection == this) {
      closing_ = true;  // close after the reply is sent
    } else {
      connection->Kill();
    }
    return by_id ? out.Integer(1) : out.Simple("OK");
  }
  by_id ? out.Integer(0) : out.Error("ERR No such client");
}

// ---- the server ----

void Connection::HandleCommand(Writer& out) const {
  const auto all = resp::AllCommands();
  const std::string word = parser_.size() == 1 ? "" : Upper(parser_[1]);
  if (word == "COUNT") return out.Integer(std::int64_t(all.size()));
  if (word == "GETKEYS") return HandleCommandGetKeys(out);
  if (!word.empty() && word != "DOCS" && word != "INFO" && word != "LIST") {
    return UnknownSubcommand("COMMAND", parser_[1], out);
  }
  // The commands that were named, or all if none was.
  std::vector<const CommandInfo*> chosen;
  for (std::size_t i = 2; i < parser_.size(); ++i) {
    const CommandInfo* const command = resp::FindCommand(parser_[i]);
    if (command != nullptr || word == "INFO") chosen.push_back(command);
  }
  if (parser_.size() <= 2) {
    for (const CommandInfo& command : all) chosen.push_back(&command);
  }
  word == "DOCS" ? out.Map(chosen.size()) : out.Array(chosen.size());
  for (const CommandInfo* command : chosen) {
    if (command == nullptr) {
      out.Null();
    } else if (word == "DOCS") {
      WriteCommandDocs(*command, out);
    } else if (word == "LIST") {
      out.Bulk(command->name);
    } else {
      WriteCommandSpec(*command, out);
    }
  }
}

void Connection::HandleCommandGetKeys(Writer& out) const {
  const CommandInfo* const command =
      parser_.size() < 3 ? nullptr : resp::FindCommand(parser_[2]);
  if (command == nullptr) return out.Error("ERR Invalid command specified");
  if (!command->AcceptsCount(parser_.size() - 2)) {
    return out.Error("ERR Invalid number of arguments specified for command");
  }
  if (command->first_key == 0) {
    return out.Error("ERR The command has no key arguments");
  }
  std::vector<Slice> keys;
  const std::size_t last = command->last_key < 0
                               ? parser_.size() - 1
                               : 2 + std::size_t(command->last_key);
  for (std::size_t i = 2 + std::size_t(command->first_key); i <= last;
       i += std::size_t(command->key_step)) {
    keys.push_back(parser_[i]);
  }
  out.Array(keys.size());
  for (const Slice key : keys) out.Bulk(key);
}

// Only the SLOWLOG settings can be set. They are lost at the next restart.
void Connection::HandleConfigSet(Writer& out) {
  if (parser_.size() % 2 == 1) {
    return out.Error("ERR wrong number of arguments for 'config|set' command");
  }
  for (std::size_t i = 2; i < parser_.size(); i += 2) {
    const std::string name = absl::AsciiStrToLower(parser_[i]);
    const std::optional<std::int64_t> value = ParseInteger(parser_[i + 1]);
    const bool least = name == "slowlog-log-slower-than";
    if (name == "requirepass") {
      return out.Error("ERR use ACL SETUSER default >password");
    }
    if (!least && name != "slowlog-max-len") {
      return out.Error(
          "ERR the configuration comes from the node file: change it there and "
          "restart");
    }
    if (!value || *value < (least ? -1 : 0)) return out.Error(kNotInteger);
    least ? gateway_->slow_log.set_threshold(
                std::min(*value,
                         std::numeric_limits<Nanos>::max() / kMicrosecond) *
                kMicrosecond)
          : gateway_->slow_log.set_max_entries(std::size_t(*value));
    gateway_->options.config[name] = absl::StrCat(*value);
  }
  out.Simple("OK");
}

void Connection::HandleConfig(Writer& out) {
  const std::string word = Upper(parser_[1]);
  if (word == "SET" && parser_.size() > 2) return HandleConfigSet(out);
  if (word != "GET" || parser_.size() < 3) {
    return UnknownSubcommand("CONFIG", parser_[1], out);
  }
  std::map<Slice, Slice> found;
  for (std::size_t i = 2; i < parser_.size(); ++i) {
    if (IsTooLong(parser_[i])) return out.Error(kPatternTooLong);
    Glob glob(absl::AsciiStrToLower(parser_[i]));
    for (const auto& [name, value] : gateway_->options.config) {
      if (glob.Matches(name)) found.emplace(name, value);
    }
  }
  out.Map(found.size());
  for (const auto& [name, value] : found) {
    out.Bulk(name);
    out.Bulk(value);
  }
}

// SLOWLOG GET [count] | LEN | RESET
void Connection::HandleSlowLog(Writer& out) {
  const std::string word = Upper(parser_[1]);
  const std::deque<SlowCommand>& all = gateway_->slow_log.entries();
  if (word == "LEN") return out.Integer(std::int64_t(all.size()));
  if (word == "RESET") {
    gateway_->slow_log.Clear();
    return out.Simple("OK");
  }
  if (word != "GET" || parser_.size() > 3) {
    return UnknownSubcommand("SLOWLOG", parser_[1], out);
  }
  std::optional<std::int64_t> count = 10;
  if (parser_.size() == 3) count = ParseInteger(parser_[2]);
  if (!count || *count < -1) {
    return out.Error("ERR count should be greater than or equal to -1");
  }
  const std::size_t shown =
      *count < 0 ? all.size() : std::min(all.size(), std::size_t(*count));
  out.Array(shown);
  for (std::size_t i = 0; i < shown; ++i) {
    const SlowCommand& one = all[i];
    out.Array(6);
    out.Integer(std::int64_t(one.id));
    out.Integer(one.ended_at / kSecond);
    out.Integer(one.duration / kMicrosecond);
    out.Array(one.words.size());
    for (const std::string& text : one.words) out.Bulk(text);
    out.Bulk(one.client_address);
    out.Bulk(one.client_name);
  }
}

void Connection::SaveForSlowLog() {
  if (!run_.empty() || !gateway_->slow_log.enabled()) return;
  if (MayHavePassword(last_command_->id)) {
    slow_log_words_ = {std::string(parser_[0]), "(redacted)"};
    return;
  }
  const std::size_t size = parser_.size();
  const bool cut = size > SlowLog::kMaxWords;
  const std::size_t kept = cut ? SlowLog::kMaxWords - 1 : size;
  slow_log_words_.resize(kept);  // the strings keep their memory
  for (std::size_t i = 0; i < kept; ++i) {
    const Slice word = parser_[i];
    const Slice part = word.substr(0, SlowLog::kMaxBytesPerWord);
    slow_log_words_[i].assign(part.data(), part.size());
    if (word.size() <= SlowLog::kMaxBytesPerWord) continue;
    absl::StrAppend(&slow_log_words_[i], "... (",
                    word.size() - SlowLog::kMaxBytesPerWord, " more bytes)");
  }
  if (cut) {
    slow_log_words_.push_back(
        absl::StrCat("... (", size - kept, " more arguments)"));
  }
}

void Connection::MaybeLogSlow(Nanos took) {
  if (!gateway_->slow_log.ShouldLog(took)) return;
  gateway_->slow_log.Add({.ended_at = gateway_->env->clock->Wall(),
                          .duration = took,
                          .words = slow_log_words_,
                          .client_address = address_,
                          .client_name = name_});
}

}  // namespace wringer::gateway
