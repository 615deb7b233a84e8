#include "sim/harness/workloads/collection_client.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {

using reports::DataType;

std::vector<DataType> CollectionsOf(const MixSpec& mix) {
  std::vector<DataType> types;
  if (mix.set > 0) types.push_back(DataType::kSet);
  if (mix.counter > 0) types.push_back(DataType::kCounter);
  if (mix.log > 0) types.push_back(DataType::kLog);
  return types;
}

absl::StatusOr<std::string> CollectionClient::SendWrite(DataType type,
                                                        std::int64_t value) {
  const Slice key = reports::DataTypeName(type);
  if (type == DataType::kLog) {
    WR_ASSIGN_OR_RETURN(const std::int64_t offset,
                        store_.AppendToLog(key, value));
    return absl::StrCat(R"({"type":"send_ok","offset":)", offset, "}");
  }
  WR_RETURN_IF_ERROR(type == DataType::kSet ? store_.AddToSet(key, value)
                                            : store_.Increment(key, value));
  return R"({"type":"add_ok"})";
}

absl::StatusOr<std::string> CollectionClient::SendRead(DataType type) {
  const Slice key = reports::DataTypeName(type);
  if (type == DataType::kCounter) {
    WR_ASSIGN_OR_RETURN(const std::int64_t sum, store_.ReadCounter(key));
    return absl::StrCat(R"({"type":"read_ok","value":)", sum, "}");
  }
  if (type == DataType::kSet) {
    WR_ASSIGN_OR_RETURN(std::vector<std::int64_t> elements,
                        store_.ReadSet(key));
    std::sort(elements.begin(), elements.end());
    return absl::StrCat(R"({"type":"read_ok","value":[)",
                        absl::StrJoin(elements, ","), "]}");
  }
  WR_ASSIGN_OR_RETURN(const std::vector<LogRecord> records,
                      store_.ReadLog(key, next_offset_));
  std::vector<std::string> pairs;
  for (const auto& [offset, value] : records) {
    pairs.push_back(absl::StrCat("[", offset, ",", value, "]"));
    if (offset < std::numeric_limits<std::int64_t>::max())
      next_offset_ = std::max(next_offset_, offset + 1);
  }
  return absl::StrCat(R"({"type":"poll_ok","msgs":{"log":[)",
                      absl::StrJoin(pairs, ","), "]}}");
}

absl::Status CollectionClient::Write(DataType type, reports::Phase phase) {
  constexpr std::int64_t kMaxDelta = 5;
  const auto unique = std::int64_t(calls_.history().call_count() + 1);
  const std::int64_t value =
      type == DataType::kCounter ? 1 + unique % kMaxDelta : unique;
  const Slice members = type == DataType::kSet ? R"("type":"add","element":)"
                        : type == DataType::kCounter
                            ? R"("type":"add","delta":)"
                            : R"("type":"send","key":"log","msg":)";
  const std::size_t call = calls_.BeginExchange(
      client_, {.type = type,
                .kind = reports::ExchangeKind::kWrite,
                .phase = phase,
                .request = absl::StrCat("{", members, value, "}")});
  const absl::StatusOr<std::string> response = SendWrite(type, value);
  calls_.EndExchange(call, store_.server(), response);
  return response.status();
}

absl::Status CollectionClient::Read(DataType type, reports::Phase phase) {
  std::string request =
      type != DataType::kLog
          ? R"({"type":"read"})"
          : absl::StrCat(R"({"type":"poll","offsets":{"log":)", next_offset_,
                         R"(},"to_end":true})");
  const std::size_t call =
      calls_.BeginExchange(client_, {.type = type,
                                     .kind = reports::ExchangeKind::kRead,
                                     .phase = phase,
                                     .request = std::move(request)});
  const absl::StatusOr<std::string> response = SendRead(type);
  calls_.EndExchange(call, store_.server(), response);
  return response.status();
}

}  // namespace wringer::sim
