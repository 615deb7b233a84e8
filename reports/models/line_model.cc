#include "reports/models/line_model.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/interner.h"
#include "reports/history/json_values.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

class LineModel final : public UserModel {
 public:
  explicit LineModel(AskModel ask) : ask_(std::move(ask)) {}

  absl::Status Initialize() {
    auto response =
        Ask(R"({"type":"init"})", {"state"}, {"read_only", "split"});
    if (!response.ok()) return response.status();
    Intern(Member(*response, "state"));
    const Json& names = Member(*response, "read_only");
    const Json& split = Member(*response, "split");
    bool fits =
        (names.type == Json::Type::kNull || names.type == Json::Type::kArray) &&
        (split.type == Json::Type::kNull || split.type == Json::Type::kBool);
    for (const Json& name : names.items) {
      fits &= name.type == Json::Type::kString;
      read_only_.insert(name.text);
    }
    splits_ = split.boolean;
    if (fits) return absl::OkStatus();
    return absl::InvalidArgumentError(
        R"(the model's "read_only" must be a list of names, and its "split" )"
        "true or false");
  }

  absl::StatusOr<std::string> PartitionOf(const ModelCall& call) override {
    if (!splits_) return "";
    auto response =
        Ask(absl::StrCat(R"({"type":"key","op":)", call.text, "}"), {"key"});
    if (!response.ok()) return response.status();
    return CanonicalText(Member(*response, "key"));
  }
  bool IsReadOnly(Slice name) const override {
    return read_only_.contains(std::string(name));
  }
  absl::StatusOr<Transition> Step(StateId state,
                                  const ModelCall& call) override {
    auto response =
        Ask(absl::StrCat(R"({"type":"step","state":)", states_.Text(state),
                         R"(,"op":)", call.text, "}"),
            {"state", "result"});
    if (!response.ok()) return response.status();
    return Transition{Intern(Member(*response, "state")),
                      CanonicalText(Member(*response, "result"))};
  }
  std::string StateText(StateId state) const override {
    const Json value = JsonOf(states_.Text(state));
    return value.type == Json::Type::kString && !value.text.empty()
               ? value.text
               : JsonText(value);
  }
  std::size_t bytes() const override { return bytes_; }

 private:
  using Names = std::initializer_list<Slice>;

  absl::StatusOr<Json> Ask(Slice request, Names required, Names optional = {}) {
    constexpr std::size_t kShownBytes = 300;
    auto line = ask_(request);
    if (!line.ok()) return line.status();
    absl::StatusOr<Json> response = ParseJson(*line);
    std::string problem(response.status().message());
    std::size_t known = 0;
    for (const Slice name : required) {
      ++known;
      if (problem.empty() && response->Find(name) == nullptr)
        problem = absl::StrCat("\"", name, "\" is missing");
    }
    for (const Slice name : optional)
      known += problem.empty() && response->Find(name) != nullptr;
    if (problem.empty() && response->names.size() > known)
      problem = "it has an unknown member";
    if (problem.empty()) return response;
    return absl::InvalidArgumentError(absl::StrCat(
        "the model responded to ",
        PrintableText(request.substr(0, kShownBytes)), " with ",
        PrintableText(line->substr(0, kShownBytes)), ": ", problem));
  }

  StateId Intern(const Json& state) {
    const std::string text = CanonicalText(state);
    const std::size_t before = states_.size();
    const StateId id = states_.Intern(text);
    if (states_.size() > before) bytes_ += text.size();
    return id;
  }

  const AskModel ask_;
  std::set<std::string> read_only_;
  bool splits_ = false;
  Interner states_;
  std::size_t bytes_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<UserModel>> ConnectLineModel(AskModel ask) {
  auto model = std::make_unique<LineModel>(std::move(ask));
  if (absl::Status status = model->Initialize(); !status.ok()) return status;
  return model;
}

}  // namespace wringer::reports
