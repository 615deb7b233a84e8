#include "sim/systems/library/node.h"

#include <stdexcept>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/workloads/outcome.h"
#include "sim/systems/library/library_model.h"
#include "sim/systems/library/node_host.h"

namespace wringer {
namespace {

void ThrowUnlessOk(const absl::Status& status) {
  if (!status.ok()) throw std::runtime_error(std::string(status.message()));
}

// Each checker sees only one kind of write.
void ClaimKey(NodeHost* host, Slice key, bool by_transaction) {
  if (host->recorder() == nullptr) return;
  const auto use = host->is_transaction_key.emplace(key, by_transaction);
  if (use.first->second == by_transaction) return;
  throw std::logic_error(absl::StrCat(
      "the key ", key, " is used both inside and outside transactions"));
}

}  // namespace

// ---- DiskFile ----

std::string DiskFile::ReadAll() {
  std::string bytes;
  ThrowUnlessOk(file_->ReadAt(0, file_->Size(), &bytes));
  return bytes;
}

void DiskFile::Append(Slice bytes) {
  before_call_hook_("write");
  ThrowUnlessOk(file_->WriteAt(file_->Size(), bytes));
}

void DiskFile::Truncate(std::uint64_t size) {
  before_call_hook_("ftruncate");
  ThrowUnlessOk(file_->Truncate(size));
}

void DiskFile::Sync() {
  before_call_hook_("fsync");
  ThrowUnlessOk(file_->Sync());
}

// ---- Operation ----

Operation::Operation(Node* node, Kind kind, Slice key, Slice expected)
    : node_(node), kind_(kind) {
  if (!IsClient(node->id())) {
    throw std::logic_error("only a client can begin an operation");
  }
  sim::CallRecorder* const recorder = node->host_->recorder();
  if (recorder == nullptr) {
    value_ = absl::StrCat("v", node->random_.Next());
    return;
  }
  ClaimKey(node->host_, key, /*by_transaction=*/false);
  number_ = recorder->Begin(node->id(),
                            kind == Kind::kGet   ? reports::OpKind::kGet
                            : kind == Kind::kPut ? reports::OpKind::kPut
                                                 : reports::OpKind::kCas,
                            key, expected);
  value_ = recorder->ValueOf(number_);
}

Operation::~Operation() {
  sim::CallRecorder* const recorder = node_->host_->recorder();
  if (!ended_ && recorder != nullptr) recorder->EndAsAbandoned(number_);
}

NodeId Operation::End(bool fits) {
  if (ended_) throw std::logic_error("an operation was ended twice");
  if (!fits) {
    throw std::logic_error(
        "a get must end with Read(), and a put with Written()");
  }
  ended_ = true;
  return node_->last_sender_;
}

void Operation::Written() {
  const NodeId server = End(kind_ != Kind::kGet);
  if (auto* calls = node_->host_->recorder()) calls->EndWrite(number_, server);
}

void Operation::Read(Slice value) {
  const NodeId server = End(kind_ != Kind::kPut);
  if (auto* calls = node_->host_->recorder()) {
    calls->EndRead(number_, server, value);
  }
}

void Operation::Failed(Slice error) {
  const NodeId server = End(true);
  if (auto* calls = node_->host_->recorder()) {
    calls->EndAsFailed(number_, server, error);
  }
}

// ---- PendingCall ----

PendingCall::PendingCall(Node* node, const Call& call) : node_(node) {
  if (!IsClient(node->id()) || call.op.empty())
    throw std::logic_error(
        "only a client can begin a call, and it needs an op");
  if (sim::CallRecorder* const calls = node->host_->recorder()) {
    number_ = calls->BeginExchange(
        node->id(), {.type = reports::DataType::kApplication,
                     .kind = call.read_only ? reports::ExchangeKind::kRead
                                            : reports::ExchangeKind::kWrite,
                     .request = sim::RequestBodyOf(call)});
  }
}

PendingCall::~PendingCall() {
  sim::CallRecorder* const calls = node_->host_->recorder();
  if (!ended_ && calls != nullptr)
    calls->EndExchange(number_, kNoNode, sim::UnknownEffect(""));
}

void PendingCall::End(const absl::StatusOr<std::string>& response) {
  if (std::exchange(ended_, true))
    throw std::logic_error("a call was ended twice");
  if (sim::CallRecorder* const calls = node_->host_->recorder())
    calls->EndExchange(number_, node_->last_sender_, response);
}

void PendingCall::Returned(Slice result) { End(sim::ResponseBodyOf(result)); }
void PendingCall::Failed(Slice error) { End(sim::NoEffect(error)); }

// ---- Transaction ----

Transaction::Transaction(Node* node) : node_(node) {
  if (!IsClient(node->id())) {
    throw std::logic_error("only a client can begin a transaction");
  }
  sim::CallRecorder* const calls = node->host_->recorder();
  if (calls != nullptr) number_ = calls->BeginTxn(node->id());
  value_ = absl::StrCat(
      "v", calls != nullptr ? calls->txn(number_).op_id : node->random_.Next());
}

Transaction::~Transaction() {
  sim::CallRecorder* const calls = node_->host_->recorder();
  if (ended_ || calls == nullptr) return;
  calls->EndTxn(number_, kNoNode, reports::Outcome::kUnknown);
}

void Transaction::Read(Slice key, Slice value) {
  ClaimKey(node_->host_, key, /*by_transaction=*/true);
  sim::CallRecorder* const calls = node_->host_->recorder();
  if (value == value_ || !keys_with_known_value_.emplace(key).second ||
      calls == nullptr)
    return;
  reports::TxnAccess& access = calls->AccessOf(number_, key);
  access.reads = true;
  access.observed_tag = access.replaced = sim::CallRecorder::TagOf(value);
}

void Transaction::Write(Slice key) {
  ClaimKey(node_->host_, key, /*by_transaction=*/true);
  written_.emplace(key);
  if (auto* calls = node_->host_->recorder())
    calls->AccessOf(number_, key).writes = true;
}

void Transaction::Replaced(Slice key, Slice value) {
  Write(key);
  keys_with_known_value_.emplace(key);
  if (auto* calls = node_->host_->recorder()) {
    calls->AccessOf(number_, key).replaced = sim::CallRecorder::TagOf(value);
  }
}

void Transaction::Committed() {
  for (const std::string& key : written_) {
    if (keys_with_known_value_.contains(key)) continue;
    throw std::logic_error(
        absl::StrCat("call Read() or Replaced() for the key ", key,
                     ", which the transaction writes"));
  }
  End(/*committed=*/true);
}

void Transaction::Aborted() { End(/*committed=*/false); }

void Transaction::End(bool committed) {
  if (std::exchange(ended_, true))
    throw std::logic_error("a transaction was ended twice");
  if (auto* calls = node_->host_->recorder()) {
    calls->EndTxn(number_, node_->last_sender_,
                  committed ? reports::Outcome::kOk : reports::Outcome::kFail);
  }
}

// ---- Node ----

Node::Node(env::Env* env, NodeHost* host)
    : env_(*env),
      host_(host),
      random_(env->Stream(PurposeId("library.node"), env->entropy)),
      inbox_waiters_(env->fibers) {
  env_.bus->SetReceiver(this);
}

Node::~Node() = default;

const std::vector<NodeId>& Node::servers() const { return host_->servers(); }
SharedObjects& Node::shared() { return host_->shared; }

void Node::Send(NodeId to, std::string bytes) {
  env_.bus->Send(to, std::move(bytes));
}

void Node::OnMessage(NodeId from, Slice bytes) {
  inbox_.push_back({from, std::string(bytes)});
  inbox_waiters_.WakeOne();
}

Message Node::PopMessage() {
  Message message = std::move(inbox_.front());
  inbox_.pop_front();
  last_sender_ = message.from;
  return message;
}

Message Node::Receive() {
  while (inbox_.empty()) inbox_waiters_.Wait();
  return PopMessage();
}

std::optional<Message> Node::Receive(Nanos timeout) {
  const Nanos deadline = Now() + timeout;
  while (inbox_.empty()) {
    if (Now() >= deadline) return std::nullopt;
    const env::TimerId timer = env_.fibers->ArmTimer(deadline - Now(), this, 0);
    const absl::Cleanup cancel = [&] { env_.fibers->CancelTimer(timer); };
    inbox_waiters_.Wait();
  }
  return PopMessage();
}

void Node::Spawn(std::function<void()> body) {
  ++live_fibers_;
  env_.fibers->Spawn("user", [this, body = std::move(body)] {
    try {
      body();
    } catch (const std::exception& error) {
      host_->OnCheck(sim::Rule::kNoException, "no exception", false, id(),
                     error.what());
    }
    --live_fibers_;
  });
}

void Node::Every(Nanos period, std::function<void()> body) {
  Spawn([this, period, body = std::move(body)] {
    for (;;) {
      Sleep(period);
      body();
    }
  });
}

DiskFile Node::Open(Slice name) {
  DiskFile file;
  file.before_call_hook_ = [host = host_, node = id(),
                            path = std::string(name)](Slice call) {
    host->BeforeDiskCall(node, call, path);
  };
  file.before_call_hook_("open");
  auto opened = env_.files->Open(absl::StrCat("/", name), {.create = true});
  ThrowUnlessOk(opened.status());
  file.file_ = *std::move(opened);
  ThrowUnlessOk(env_.files->SyncDirectory("/"));
  return file;
}

void Node::Always(bool condition, Slice name, Slice detail) {
  host_->OnCheck(sim::Rule::kAlways, name, condition, id(), detail);
}

void Node::Sometimes(bool condition, Slice name) {
  host_->OnCheck(sim::Rule::kSometimes, name, condition, id(), "");
}

Nanos Node::TrueTime() const { return host_->TrueTime().value_or(WallTime()); }

Operation Node::BeginGet(Slice key) {
  return {this, Operation::Kind::kGet, key, ""};
}

Operation Node::BeginPut(Slice key) {
  return {this, Operation::Kind::kPut, key, ""};
}

Operation Node::BeginCompareAndSet(Slice key, Slice expected) {
  return {this, Operation::Kind::kCas, key, expected};
}

Transaction Node::BeginTransaction() { return Transaction(this); }

void Node::OnHost(const std::function<void()>& body) {
  auto& fibers = host_->fibers_on_host;
  const auto entry = fibers.emplace(id(), env_.fibers->self());
  const absl::Cleanup leave = [&fibers, entry] { fibers.erase(entry); };
  body();
}

void Node::Log(Slice text) { host_->OnLog(id(), text); }
void Node::SetState(Slice state) { host_->OnState(id(), state); }

}  // namespace wringer
