// Your own operations, and the model that checks them (docs/how-to/cpp.md).
//
//   struct Counter {
//     long sum = 0;
//     auto operator<=>(const Counter&) const = default;
//     std::string Step(const wringer::Call& call) {
//       if (call.op == "add") sum += std::stol(call.args[0]);
//       return Text();
//     }
//     std::string Text() const { return std::to_string(sum); }
//   };
#ifndef WR_SIM_SYSTEMS_LIBRARY_MODEL_H_
#define WR_SIM_SYSTEMS_LIBRARY_MODEL_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wringer {

struct Call {
  std::string op{};
  std::vector<std::string> args{};
  bool read_only = false;  // it changes nothing
  // Only for a model: what the client got. Unset: the outcome is unknown.
  std::optional<std::string> result{};
};

// Numbers the states of a model; 0 is the initial one.
class ModelStates {
 public:
  virtual ~ModelStates() = default;
  // The next state, and the result that the call must have.
  virtual std::pair<std::size_t, std::string> Step(std::size_t state,
                                                   const Call& call) = 0;
  virtual std::string Text(std::size_t state) const = 0;
  virtual std::string Partition(const Call& call) const = 0;
  virtual std::size_t size() const = 0;
};

// See Simulation::Model.
template <typename Model>
class StatesOf final : public ModelStates {
 public:
  StatesOf() { Add(Model()); }

  std::pair<std::size_t, std::string> Step(std::size_t state,
                                           const Call& call) override {
    Model next = *states_[state];
    std::string result = next.Step(call);
    return {Add(std::move(next)), std::move(result)};
  }
  std::string Text(std::size_t state) const override {
    return states_[state]->Text();
  }
  std::string Partition([[maybe_unused]] const Call& call) const override {
    if constexpr (requires { Model::Partition(call); }) {
      return Model::Partition(call);
    } else {
      return "";
    }
  }
  std::size_t size() const override { return states_.size(); }

 private:
  std::size_t Add(Model state) {
    const auto [found, is_new] =
        numbers_.try_emplace(std::move(state), states_.size());
    if (is_new) states_.push_back(&found->first);
    return found->second;
  }

  std::map<Model, std::size_t> numbers_;
  std::vector<const Model*> states_;
};

}  // namespace wringer

#endif  // WR_SIM_SYSTEMS_LIBRARY_MODEL_H_
