// Models of a register and a queue, written as a user would, must agree with
// the built-in checkers on generated histories.
#include "reports/models/user_model.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/check_exchanges.h"
#include "reports/history/json_values.h"
#include "reports/history/jsonl.h"
#include "reports/models/line_model.h"

namespace wringer::reports {
namespace {

std::string ModelResponse(const Json& state, const Json& result) {
  return absl::StrCat(R"({"state":)", JsonText(state), R"(,"result":)",
                      JsonText(result), "}");
}

absl::StatusOr<std::string> RegisterProgram(Slice line) {
  const Json request = JsonOf(line);
  const Json& op = Member(request, "op");
  if (TextMember(request, "type") == "init")
    return R"({"state":null,"read_only":["read"],"split":true})";
  if (TextMember(request, "type") == "key")
    return absl::StrCat(R"({"key":)", JsonText(Member(op, "key")), "}");
  const Json& state = Member(request, "state");
  return TextMember(op, "op") == "read"
             ? ModelResponse(state, state)
             : ModelResponse(Member(op, "value"), {});
}

absl::StatusOr<std::string> QueueProgram(Slice line) {
  const Json request = JsonOf(line);
  if (TextMember(request, "type") == "init") return R"({"state":[]})";
  Json queue = Member(request, "state");
  Json result;
  if (TextMember(Member(request, "op"), "op") == "enqueue") {
    queue.items.push_back(Member(Member(request, "op"), "element"));
  } else if (!queue.items.empty()) {
    result = queue.items.front();
    queue.items.erase(queue.items.begin());
  }
  return ModelResponse(queue, result);
}

// Three clients use a server that sometimes returns an old value, or the wrong
// end of its queue. Some writes of a register get no response.
class FlawedServer {
 public:
  FlawedServer(DataType type, std::uint32_t seed) : type_(type), random_(seed) {
    history_.requirements().fresh_reads = type == DataType::kQueue;
    history_.requirements().queue_order = type == DataType::kQueue;
    if (type == DataType::kRegister) {
      for (const int key : {0, 1}) Finish(Execute(Begin(0, true, key)));
    }
    for (int step = 0; step < 45; ++step) Advance(std::uint32_t(random_() % 3));
    for (std::uint32_t client = 0; client < 3; ++client) {
      while (clients_[client]) Advance(client);
    }
  }
  const History& history() const { return history_; }

 private:
  struct Call {
    std::size_t index;
    bool writes;
    int key;
    int value;
    bool executed = false;
  };

  void Advance(std::uint32_t client) {
    std::optional<Call>& call = clients_[client];
    if (!call) {
      const bool writes = random_() % 2 == 0;
      call = Begin(client, writes, int(random_() % 2));
    } else if (!call->executed) {
      call = Execute(*call);
    } else {
      if (type_ == DataType::kQueue || !call->writes || random_() % 8 != 0)
        Finish(*call);
      call.reset();
    }
  }

  Call Begin(std::uint32_t client, bool writes, int key) {
    const int value = int(++now_);
    Exchange call{.op_id = history_.call_count() + 1,
                  .client = client + 1,
                  .type = type_};
    if (type_ == DataType::kQueue) {
      if (!writes) call.kind = ExchangeKind::kDequeue;
      call.request =
          writes ? absl::StrCat(R"({"type":"enqueue","element":)", value, "}")
                 : R"({"type":"dequeue"})";
    } else {
      if (!writes) call.kind = ExchangeKind::kRead;
      call.request = absl::StrCat(
          writes ? absl::StrCat(R"({"type":"write","value":)", value)
                 : R"({"type":"read")",
          R"(,"key":)", key, "}");
    }
    return {history_.CallExchange(call, Now()), writes, key, value};
  }

  Call Execute(Call call) {
    Exchange& exchange = history_.exchange(call.index);
    std::deque<int>& values = values_[type_ == DataType::kQueue ? 0 : call.key];
    const bool errs = values.size() > 1 && random_() % 5 == 0;
    std::string result = "null";
    if (call.writes) {
      values.push_back(call.value);
    } else if (type_ == DataType::kRegister) {
      result = absl::StrCat(values[values.size() - (errs ? 2 : 1)]);
    } else if (!values.empty()) {
      if (errs) std::swap(values[0], values[1]);
      result = absl::StrCat(values.front());
      values.pop_front();
    }
    exchange.response = absl::StrCat(
        R"({"type":")", TextMember(JsonOf(exchange.request), "type"),
        R"(_ok","value":)", result, "}");
    call.executed = true;
    return call;
  }

  void Finish(const Call& call) {
    history_.CompleteExchange(call.index, Outcome::kOk, Now());
  }
  Moment Now() {
    ++now_;
    return {now_, std::int64_t(now_)};
  }

  const DataType type_;
  std::mt19937 random_;
  History history_;
  std::uint64_t now_ = 0;
  std::optional<Call> clients_[3];
  std::deque<int> values_[2];
};

History AsApplication(History history) {
  history.requirements() = {};
  for (std::size_t i = 0; i < history.exchanges().size(); ++i) {
    Exchange& call = history.exchange(i);
    call.type = DataType::kApplication;
    if (!call.ReadsOnly()) call.kind = ExchangeKind::kWrite;
  }
  return history;
}

absl::StatusOr<ModelVerdict> JudgeWithProgram(const History& history,
                                              const AskModel& program,
                                              std::uint64_t steps = 100'000) {
  const auto model = ConnectLineModel(program);
  if (!model.ok()) return model.status();
  return JudgeWithModel(ModelCallsOf(history), model->get(), steps);
}

bool HasViolation(const std::vector<CheckResult>& checks) {
  return std::ranges::count(checks, CheckStatus::kViolated,
                            &CheckResult::status) > 0;
}

// Returns how many of the histories are illegal.
int CompareWithBuiltIn(DataType type, const AskModel& program) {
  int illegal = 0;
  for (std::uint32_t seed = 1; seed <= 1000; ++seed) {
    const FlawedServer server(type, seed);
    const History own = AsApplication(server.history());
    const ModelVerdict verdict = JudgeWithProgram(own, program).value();
    const bool fails = HasViolation(CheckExchanges(own, verdict));
    EXPECT_EQ(fails, HasViolation(CheckExchanges(server.history()))) << seed;
    illegal += fails;
  }
  return illegal;
}

TEST(UserModel, ARegisterAgreesWithTheBuiltInChecker) {
  const int illegal = CompareWithBuiltIn(DataType::kRegister, RegisterProgram);
  EXPECT_GT(illegal, 100);
  EXPECT_LT(illegal, 900);
}

TEST(UserModel, AQueueAgreesWithTheBuiltInChecker) {
  const int illegal = CompareWithBuiltIn(DataType::kQueue, QueueProgram);
  EXPECT_GT(illegal, 100);
  EXPECT_LT(illegal, 900);
}

TEST(UserModel, ASmallBudgetNeverChangesAVerdict) {
  int undecided = 0;
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    const History own =
        AsApplication(FlawedServer(DataType::kRegister, seed).history());
    const ModelVerdict limited =
        JudgeWithProgram(own, RegisterProgram, seed % 30).value();
    if (limited.result == ModelVerdict::Result::kUndecided) {
      ++undecided;
      EXPECT_EQ(ModelCheck(limited).status, CheckStatus::kInconclusive);
    } else {
      EXPECT_EQ(limited.result, JudgeWithProgram(own, RegisterProgram)->result);
    }
  }
  EXPECT_GT(undecided, 50);
}

TEST(UserModel, ASavedHistoryKeepsItsOperations) {
  const History own =
      AsApplication(FlawedServer(DataType::kQueue, 1).history());
  const std::string text = WriteJsonl(own);
  EXPECT_TRUE(text.contains("wringer-history-7"));
  EXPECT_EQ(WriteJsonl(ReadJsonl(text).value()), text);
}

TEST(UserModel, AModelThatBreaksTheProtocolGivesNoVerdict) {
  const History own =
      AsApplication(FlawedServer(DataType::kRegister, 1).history());
  for (const auto& [step, error] : std::vector<std::pair<const char*, Slice>>{
           {"nonsense", "responded to"},
           {R"({"state":1})", "\"result\" is missing"},
           {R"({"state":1,"result":1,"legal":false})", "unknown member"},
           {R"({"state":1,"result":null})", "read-only"}}) {
    const auto verdict = JudgeWithProgram(own, [step](Slice line) {
      return line == R"({"type":"init"})"
                 ? R"({"state":0,"read_only":["write"]})"
                 : step;
    });
    EXPECT_NE(verdict.status().message().find(error), Slice::npos)
        << verdict.status();
  }
}

}  // namespace
}  // namespace wringer::reports
