#include "tests/bench/search/server/state_machine.h"

#include <cstdlib>

#include "engine/base/coding.h"

namespace raftkv {

std::string StateMachine::Get(const std::string& key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? "" : found->second;
}

const std::string* StateMachine::Apply(const Command& command) {
  Session& session = sessions_[command.session];
  if (command.sequence > session.sequence) {
    session = {command.sequence, Execute(command)};
  }
  return command.sequence == session.sequence ? &session.result : nullptr;
}

void StateMachine::BeginTerm() {
  if (process_.Has(Bug::kSessionsLostInFailover)) sessions_.clear();
}

std::string StateMachine::Execute(const Command& command) {
  switch (command.op) {
    case Op::kGet:
      return Get(command.key);
    case Op::kPut:
      values_[command.key] = command.value;
      break;
    case Op::kDelete:
      values_.erase(command.key);
      break;
    case Op::kCompareAndSet:
      if (Get(command.key) != command.expected) break;
      values_[command.key] = command.value;
      return std::string(kSwapped);
    case Op::kAdd: {
      std::string& sum = values_[command.key];
      sum = absl::StrCat(std::atoll(sum.c_str()) +
                         std::atoll(command.value.c_str()));
    }
  }
  return "";
}

std::string StateMachine::Serialize() const {
  std::string bytes;
  wringer::Writer out(&bytes);
  out.Varint(values_.size());
  for (const auto& [key, value] : values_) {
    out.Bytes(key);
    out.Bytes(value);
  }
  if (!process_.Has(Bug::kSessionsNotInSnapshot)) {
    for (const auto& [id, session] : sessions_) {
      out.U64(id);
      out.Varint(session.sequence);
      out.Bytes(session.result);
    }
  }
  out.Flush();
  return bytes;
}

void StateMachine::Restore(Slice bytes) {
  if (!process_.Has(Bug::kRestoreKeepsKeys)) values_.clear();
  sessions_.clear();
  wringer::Reader in(bytes);
  for (std::size_t count = in.Count(2); count > 0; --count) {
    std::string& value = values_[in.String()];
    value = in.String();
  }
  while (in.remaining() > 0) {
    Session& session = sessions_[in.U64()];
    session = {in.Varint(), in.String()};
  }
  if (!in.ok()) Panic("malformed snapshot");
}

}  // namespace raftkv
