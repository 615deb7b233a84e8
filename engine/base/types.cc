#include "engine/base/types.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/node_names.h"

namespace wringer {
namespace {

std::vector<std::string>& CustomNodeNames() {
  static auto* const names = new std::vector<std::string>;
  return *names;
}

}  // namespace

void SetNodeNames(std::vector<std::string> names) {
  if (names != CustomNodeNames()) CustomNodeNames() = std::move(names);
}

NodeId FindNamedNode(Slice name) {
  const std::vector<std::string>& names = CustomNodeNames();
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    if (names[i] == name) return NodeId(i + 1);
  }
  return kNoNode;
}

std::string NodeName(NodeId id) {
  const std::uint32_t v = id.value();
  if (v == 0) return "-";
  if (v <= CustomNodeNames().size()) return CustomNodeNames()[v - 1];
  if (v > kClientNodeBase) return absl::StrCat("c", v - kClientNodeBase);
  if (v > kConfigNodeBase) return absl::StrCat("m", v - kConfigNodeBase);
  if (v < 10) return {'n', static_cast<char>('0' + v)};  // the common case
  return absl::StrCat("n", v);
}

}  // namespace wringer
