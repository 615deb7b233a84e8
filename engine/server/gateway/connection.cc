#include "engine/server/gateway/connection.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/server/gateway/key_tasks.h"
#include "engine/server/gateway/leaderless_run.h"
#include "engine/server/gateway/listing.h"
#include "engine/server/gateway/query_task.h"

namespace wringer::gateway {

using resp::Access;
using resp::CommandId;
using resp::CommandInfo;

namespace {

// Until a client has given the password, it must not use much memory.
constexpr resp::ParserLimits kUnauthenticatedLimits{.line_bytes = 4 << 10,
                                                    .arguments = 10,
                                                    .argument_bytes = 16 << 10,
                                                    .command_bytes = 16 << 10,
                                                    .skip_oversized = false};

// These commands may have to wait for Accounts.
bool IsUserCommand(CommandId id) {
  return id == CommandId::kAuth || id == CommandId::kHello ||
         id == CommandId::kAcl;
}

// True for the first words of lines in an HTTP request. A web page can make a
// browser send such a request to this port, with commands in its body.
bool IsWebRequest(Slice word) {
  return absl::EqualsIgnoreCase(word, "POST") ||
         absl::EqualsIgnoreCase(word, "Host:");
}

// True for commands without keys that change nothing. Inside MULTI they can be
// answered before EXEC.
bool IsInformational(CommandId id) {
  return id == CommandId::kPing || id == CommandId::kEcho ||
         id == CommandId::kTime || id == CommandId::kSelect ||
         id == CommandId::kInfo || id == CommandId::kCommand ||
         id == CommandId::kCluster;
}

}  // namespace

Connection::Connection(Gateway* gateway, ReplySink* sink, std::string address,
                       bool is_operator)
    : gateway_(gateway),
      sink_(sink),
      id_(++gateway->stats.connections),
      address_(std::move(address)),
      is_operator_(is_operator),
      connected_at_(gateway->env->clock->Monotonic()),
      read_level_(gateway->options.read_level),
      write_level_(gateway->options.write_level) {
  LogOut();
  gateway_->connections.emplace(id_, this);
}

void Connection::LogOut() {
  user_ = kDefaultUser;
  gave_password_ = false;
  authenticated_ = is_operator_ || NeedsNoPassword(user_);
  if (!authenticated_) parser_.set_limits(kUnauthenticatedLimits);
  if (authenticated_ && !is_operator_)
    permissions_ = FindEnabled(user_)->permissions;
}

Connection::~Connection() {
  if (task_ != nullptr) task_->Abandon();
  gateway_->connections.erase(id_);
}

void Connection::Kill() {
  if (task_ != nullptr) task_->Abandon();
  task_ = nullptr;
  closing_ = true;
  sink_->Abort();
}

void Connection::Feed(Slice bytes) {
  parser_.Feed(bytes);
  ProcessCommands();
}

void Connection::EndInput() {
  input_ended_ = true;
  if (!paused_) ProcessCommands();
}

void Connection::OnRepliesDrained() {
  if (task_ != nullptr) return task_->Resume();
  if (paused_) ProcessCommands();
}

// Starts received commands until one of them does not finish immediately.
void Connection::ProcessCommands() {
  if (processing_) return;
  processing_ = true;
  paused_ = paused_ && sink_->full();
  while (task_ == nullptr && !closing_ && !paused_) {
    if (!has_command_ && !TakeCommand()) break;
    if (!(command_skipped_ ? RefuseOversizedCommand() : TryStartCommand()))
      break;
    has_command_ = false;
    login_ = nullptr;
    paused_ = sink_->full();  // short commands can have long replies
  }
  if (task_ == nullptr && !run_.empty()) {
    const RequestKind work =
        run_.has_writes ? RequestKind::kWrite : RequestKind::kRead;
    const std::size_t commands = run_.commands;
    task_bytes_ = run_.memory_bytes();
    Await(StartRun(gateway_, AsCaller(), std::exchange(run_, CommandRun())),
          work, commands);
  }
  processing_ = false;
  const bool ends = closing_ || (input_ended_ && !paused_);
  sink_->OnReplies(/*last=*/ends && task_ == nullptr);
}

bool Connection::TakeCommand() {
  const resp::Parser::Result result = parser_.Next();
  if (result == resp::Parser::Result::kIncomplete) return false;
  if (result == resp::Parser::Result::kError) {
    closing_ = true;
    ReplyError(absl::StrCat("ERR ", parser_.error()));
    return false;
  }
  command_skipped_ = result == resp::Parser::Result::kTooLarge;
  has_command_ = true;
  return true;
}

void Connection::Await(Task* task, RequestKind work, std::size_t commands) {
  task_ = task;
  request_kind_ = work;
  task_command_count_ = commands;
  task_began_at_ = gateway_->env->clock->Monotonic();
}

void Connection::OnTaskDone(const std::string& replies) {
  task_ = nullptr;
  task_bytes_ = 0;
  const Nanos took = gateway_->env->clock->Monotonic() - task_began_at_;
  gateway_->stats.durations[std::size_t(request_kind_)].Add(
      took, task_command_count_);
  if (task_command_count_ > 0) {
    gateway_->stats.time_by_command[std::size_t(timed_command_)] += took;
    MaybeLogSlow(took);
  }
  sink_->output()->append(replies);
  paused_ = sink_->full();
  ProcessCommands();
}

bool Connection::OnPartialReplies(const std::string& replies) {
  sink_->output()->append(replies);
  sink_->OnReplies(/*last=*/false);
  return !sink_->full();
}

void Connection::OnReplyTruncated() {
  task_ = nullptr;
  closing_ = true;
  sink_->OnReplies(/*last=*/true);
}

// ---- one command ----

bool Connection::MustWait(const CommandInfo* command) const {
  if (run_.empty()) return false;
  if (command == nullptr) return !run_.CanAdd(Access::kConnection, false);
  if (command->id == CommandId::kExec || command->id == CommandId::kWatch ||
      ChangesLevels(command->id) || IsUserCommand(command->id)) {
    return true;
  }
  if (transaction_ || command->access == Access::kTransaction) {
    return !run_.CanAdd(Access::kConnection, false);
  }
  return command->access == Access::kKeyspace ||
         !run_.CanAdd(command->access, command->id == CommandId::kMsetnx);
}

std::string Connection::RefusalError(const CommandInfo* command) const {
  if (command == nullptr) {
    const Slice name = parser_[0];
    const Slice why = resp::WhyUnsupported(name);
    return absl::StrCat("ERR unknown command '", name.substr(0, 128), "'",
                        why.empty() ? "" : "; ", why);
  }
  if (!command->AcceptsCount(parser_.size())) {
    return absl::StrCat("ERR wrong number of arguments for '", command->name,
                        "' command");
  }
  const bool for_strangers =
      command->id == CommandId::kAuth || command->id == CommandId::kHello ||
      command->id == CommandId::kQuit || command->id == CommandId::kReset;
  if (!authenticated_ && !for_strangers)
    return "NOAUTH Authentication required.";
  const std::string forbidden =
      for_strangers ? "" : CommandPermissionError(*command);
  if (!forbidden.empty()) return forbidden;
  if (command->access == Access::kKeyspace && gateway_->options.leaderless) {
    return LeaderlessRangeError(*command);
  }
  return Redirection(*command);
}

bool Connection::RefuseOversizedCommand() {
  if (MustWait(nullptr)) return false;
  ++gateway_->stats.commands;
  if (transaction_) transaction_->has_refused_command = true;
  ReplyError(absl::StrCat("ERR ", parser_.error()));
  return true;
}

bool Connection::TryStartCommand() {
  // Cache the lookup, because most clients repeat the same command.
  if (last_command_ == nullptr ||
      !absl::EqualsIgnoreCase(last_command_->name, parser_[0])) {
    last_command_ = resp::FindCommand(parser_[0]);
  }
  const CommandInfo* const command = last_command_;
  if (MustWait(command) || (command != nullptr && AwaitsLogin(*command)))
    return false;
  if (command == nullptr && IsWebRequest(parser_[0])) {
    closing_ = true;
    gateway_->host->OnWebRequest(address_);
    return true;
  }
  ++gateway_->stats.commands;
  if (command != nullptr) {
    ++gateway_->stats.calls_by_command[std::size_t(command->id)];
    if (command->access != Access::kConnection) timed_command_ = command->id;
  }
  const std::string refusal = RefusalError(command);
  if (refusal.empty() && TryLocalRead(*command)) return true;
  if (refusal.empty() && command->access != Access::kConnection)
    SaveForSlowLog();
  if (!refusal.empty()) {
    if (transaction_) transaction_->has_refused_command = true;
    // After MOVED, the client repeats the WATCH on another connection.
    watch_refused_ |=
        absl::StartsWith(refusal, "NOPERM") && command->id == CommandId::kWatch;
    ReplyError(refusal);
  } else if (command->access == Access::kTransaction &&
             !(transaction_ && command->id == CommandId::kUnwatch)) {
    ControlTransaction(*command);
  } else if (transaction_ && command->id != CommandId::kQuit &&
             command->id != CommandId::kReset) {
    const std::string error = Enqueue(*command);
    transaction_->has_refused_command |= !error.empty();
    error.empty() ? Reply("+QUEUED\r\n") : ReplyError(error);
  } else if (command->id == CommandId::kDbsize) {
    StartQuery("count * within 60s");  // millions of keys take seconds
  } else if (command->id == CommandId::kQuery) {
    StartQuery(parser_[1]);
  } else if (command->access == Access::kKeyspace && command->first_key > 0) {
    StartReadModifyWrite(*command);
  } else if (command->id == CommandId::kFlushall ||
             command->id == CommandId::kFlushdb) {
    StartFlushAll();
  } else if (command->access == Access::kKeyspace) {
    StartKeyListing();
  } else if (command->access == Access::kConnection) {
    BeginWithoutKeys(*command);
  } else if (!TryFastPath(*command)) {
    AddToRun(*command);
  }
  return true;
}

void Connection::BeginWithoutKeys(const CommandInfo& command) {
  if (StartUserChange(command)) return;
  Reply(ExecuteLocal(command));
  // These commands take no time, so log them only if the threshold is 0.
  if (gateway_->slow_log.ShouldLog(0)) {
    SaveForSlowLog();
    MaybeLogSlow(0);
  }
}

bool Connection::TryLocalRead(const CommandInfo& command) {
  // Do not add replies while the client has too many unread ones.
  if (command.id != CommandId::kGet || transaction_ || !run_.empty() ||
      sink_->full() || parser_[1].size() > gateway_->options.limits.key_bytes) {
    return false;
  }
  LocalValue near;
  if (!gateway_->cluster->TryReadLocally(parser_[1], &near)) return false;
  resp::Writer out(protocol_, sink_->output());
  WriteGetReply(near, out);
  ++(near.found ? gateway_->stats.hits : gateway_->stats.misses);
  gateway_->stats.durations[std::size_t(RequestKind::kRead)].Add(0);
  return true;
}

bool Connection::TryFastPath(const CommandInfo& command) {
  const RequestLimits& limits = gateway_->options.limits;
  if (!run_.empty() || !parser_.is_last_buffered() ||
      gateway_->options.leaderless || parser_[1].size() > limits.key_bytes) {
    return false;
  }
  if (command.id == CommandId::kGet) {
    Await(StartGet(gateway_, AsCaller(), parser_[1]), RequestKind::kRead);
    return true;
  }
  const bool sets = command.id == CommandId::kSet && parser_.size() == 3 &&
                    parser_[2].size() <= limits.value_bytes;
  if (!sets) return false;
  task_bytes_ = parser_[1].size() + parser_[2].size();
  Await(StartSet(gateway_, AsCaller(), parser_[1], parser_[2]),
        RequestKind::kWrite);
  return true;
}

std::string Connection::ReadArguments(const CommandInfo& command,
                                      Request* request, bool* invalid) const {
  std::string error =
      CheckSizes(command, parser_, gateway_->options.limits, request);
  if (!error.empty()) return error;
  error = ReadRequest(command, parser_,
                      gateway_->env->clock->Wall() / kMillisecond, request);
  if (invalid != nullptr) *invalid = !error.empty();
  if (error.empty() && gateway_->options.leaderless) {
    error = LeaderlessError(*request, gateway_->options.merges_counters);
  }
  return error;
}

void Connection::AddToRun(const CommandInfo& command) {
  const RequestLimits& limits = gateway_->options.limits;
  // Fast path: encode a SET without options directly as part of a batch. Skip
  // this for the first operation in `run_`: if none follows, it needs no batch.
  const bool is_put = command.id == CommandId::kSet && parser_.size() == 3 &&
                      run_.ops > 0 && !gateway_->options.leaderless &&
                      parser_[1].size() <= limits.key_bytes &&
                      parser_[2].size() <= limits.value_bytes;
  if (is_put) {
    return run_.AddPut(gateway_->cluster->ReserveOpIds(1), parser_[1],
                       parser_[2]);
  }
  Request request;
  const std::string error = ReadArguments(command, &request);
  if (!error.empty()) return ReplyError(error);
  run_.Add(protocol_, std::move(request));
}

void Connection::StartKeyListing() {
  Listing listing;
  const std::string error = ReadListing(parser_, &gateway_->cursors, &listing);
  if (!error.empty()) return ReplyError(error);
  Await(StartListing(gateway_, AsCaller(), std::move(listing)),
        RequestKind::kScan);
}

void Connection::StartQuery(Slice text) {
  std::string reply;
  Task* const task = gateway::StartQuery(gateway_, AsCaller(), text, &reply);
  task == nullptr ? Reply(std::move(reply)) : Await(task, RequestKind::kScan);
}

void Connection::StartFlushAll() {
  const std::string mode =
      parser_.size() == 1 ? "SYNC" : absl::AsciiStrToUpper(parser_[1]);
  if (parser_.size() > 2 || (mode != "SYNC" && mode != "ASYNC")) {
    return ReplyError("ERR syntax error");
  }
  Await(StartFlush(gateway_, AsCaller()), RequestKind::kScan);
}

// Starts a command that first reads values and then changes them.
void Connection::StartReadModifyWrite(const CommandInfo& command) {
  Request request;
  const std::string error = ReadArguments(command, &request);
  if (!error.empty()) return ReplyError(error);
  if (IsRename(command.id)) {
    CommandRun run;
    run.Add(protocol_, std::move(request));
    return Await(StartPlannedRun(gateway_, AsCaller(), std::move(run)),
                 RequestKind::kWrite);
  }
  std::vector<std::string> words;
  for (std::size_t i = 0; i < parser_.size(); ++i) {
    words.emplace_back(parser_[i]);
  }
  Await(StartUpdate(gateway_, AsCaller(), command.id, std::move(words)),
        RequestKind::kWrite);
}

void Connection::Reply(std::string reply) {
  if (!run_.empty()) return run_.AddReply(std::move(reply));
  sink_->output()->append(reply);
}

void Connection::ReplyError(Slice text) {
  std::string reply;
  resp::Writer(protocol_, &reply).Error(text);
  Reply(std::move(reply));
}

// ---- transactions ----

void Connection::ControlTransaction(const CommandInfo& command) {
  if (command.id == CommandId::kMulti) {
    if (transaction_) return ReplyError("ERR MULTI calls can not be nested");
    Transaction begun;
    begun.run.transaction = true;
    begun.has_refused_command = watch_refused_;
    transaction_ = std::move(begun);
    return Reply("+OK\r\n");
  }
  if (command.id == CommandId::kWatch) {
    if (transaction_)
      return ReplyError("ERR WATCH inside MULTI is not allowed");
    const std::string error = Watch();
    if (error.empty()) return;
    watch_refused_ = true;
    return ReplyError(error);
  }
  if (command.id == CommandId::kUnwatch) {
    Unwatch();
    return Reply("+OK\r\n");
  }
  if (!transaction_) {
    return ReplyError(absl::StrCat(
        "ERR ", command.id == CommandId::kExec ? "EXEC" : "DISCARD",
        " without MULTI"));
  }
  if (command.id == CommandId::kExec) return Exec();
  transaction_.reset();
  Unwatch();
  Reply("+OK\r\n");
}

void Connection::Unwatch() {
  watched_ = nullptr;
  watch_refused_ = false;
}

std::string Connection::Watch() {
  if (gateway_->options.leaderless) return LeaderlessTxnError();
  std::vector<std::string> keys;
  for (std::size_t i = 1; i < parser_.size(); ++i) {
    if (parser_[i].size() > gateway_->options.limits.key_bytes) {
      return absl::StrCat("ERR key of ", parser_[i].size(), " bytes: at most ",
                          gateway_->options.limits.key_bytes);
    }
    keys.emplace_back(parser_[i]);
  }
  const std::size_t before = watched_ == nullptr ? 0 : watched_->size();
  if (before + keys.size() > kMaxQueued) {
    return absl::StrCat("ERR too many watched keys: at most ", kMaxQueued);
  }
  // EXEC sends the watched keys in one message.
  std::size_t bytes = watched_ == nullptr ? 0 : watched_bytes_;
  for (const std::string& key : keys) bytes += key.size();
  if (bytes > kMaxBatchBytes) {
    return absl::StrCat("ERR too many watched keys: at most ", kMaxBatchBytes,
                        " bytes");
  }
  if (watched_ == nullptr) {
    watched_ = std::make_shared<WatchedKeys>();
    watched_bytes_ = 0;
  }
  for (const std::string& key : keys) {
    if (!watched_->contains(key)) watched_bytes_ += key.size();
  }
  Await(StartWatch(gateway_, AsCaller(), std::move(keys), watched_),
        RequestKind::kRead);
  return {};
}

void Connection::Exec() {
  Transaction transaction = *std::exchange(transaction_, std::nullopt);
  if (watched_ != nullptr)
    transaction.run.watch_conditions = WatchConditions(*watched_);
  Unwatch();
  const CommandRun& run = transaction.run;
  if (transaction.has_refused_command) {
    return ReplyError(
        "EXECABORT Transaction discarded because of previous errors.");
  }
  if (run.ops > 0 || !run.watch_conditions.empty()) {
    const auto start = run.needs_read_phase ? StartPlannedRun : StartRun;
    task_bytes_ = run.memory_bytes();
    return Await(start(gateway_, AsCaller(), run),
                 run.has_writes ? RequestKind::kWrite : RequestKind::kRead,
                 run.commands);
  }
  std::string reply;
  resp::Writer(protocol_, &reply).Array(run.items.size());
  for (const CommandRun::Item& item : run.items) reply += item.reply;
  Reply(std::move(reply));
}

std::string Connection::Enqueue(const CommandInfo& command) {
  CommandRun& run = transaction_->run;
  // EXEC will refuse a broken transaction, so do not keep its commands.
  if (transaction_->has_refused_command) run = CommandRun();
  const std::size_t most = gateway_->options.limits.command_bytes;
  if (IsInformational(command.id)) {
    run.AddReply(ExecuteLocal(command));
  } else if (command.id == CommandId::kUnwatch) {
    run.AddReply("+OK\r\n");  // EXEC ends the watch anyway
  } else if (command.access == Access::kConnection ||
             (command.access == Access::kKeyspace && !IsUpdate(command.id) &&
              !IsRename(command.id))) {
    return absl::StrCat("ERR '", command.name, "' is not supported in MULTI");
  } else {
    Request request;
    bool invalid = false;
    const std::string error = ReadArguments(command, &request, &invalid);
    if (invalid) {
      // Redis parses arguments in EXEC, so only this command fails.
      std::string reply;
      resp::Writer(protocol_, &reply).Error(error);
      run.AddReply(std::move(reply));
    } else if (!error.empty()) {
      return error;
    } else if (gateway_->options.leaderless &&
               run.ops + request.ops.size() > 1) {
      return LeaderlessTxnError();
    } else {
      run.Add(protocol_, std::move(request));
    }
  }
  if (run.bytes <= most && run.items.size() <= kMaxQueued) return {};
  return absl::StrCat("ERR transaction too large: at most ", kMaxQueued,
                      " commands and ", most, " bytes");
}

}  // namespace wringer::gateway
