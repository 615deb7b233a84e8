// The name of every enum value as it is written in files, in one place.
//
//   NameOf(SyncPolicy::kGroup)        == "group"
//   FindName<SyncPolicy>("group")     == SyncPolicy::kGroup
//
// A choice that is not implemented (`implemented` is false) also has a name, so
// that the parser can explain this to the user.
#ifndef WR_ENGINE_SETTINGS_NAMES_H_
#define WR_ENGINE_SETTINGS_NAMES_H_

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::settings {

struct EnumName {
  Slice name;
  // For the reference page; if not `implemented`, what to use instead.
  Slice description;
  bool implemented = true;
};

struct EnumNames {
  Slice noun;  // noun for messages: "storage engine"
  std::span<const EnumName> choices;

  const EnumName& at(std::size_t i) const { return choices[i]; }
  std::optional<std::size_t> Find(Slice name) const;
  std::vector<Slice> ImplementedNames() const;  // in alphabetical order
  std::vector<Slice> All() const;
};

// Indexed by the enumerator's value. Defined for every enum of the scenario.
// Names of unimplemented choices that have no enumerator come last.
template <typename E>
const EnumNames& NamesOf();

template <typename E>
Slice NameOf(E value) {
  return NamesOf<E>().at(static_cast<std::size_t>(value)).name;
}

// Returns nullopt if `name` is unknown, or its choice is not implemented.
template <typename E>
std::optional<E> FindName(Slice name) {
  const std::optional<std::size_t> i = NamesOf<E>().Find(name);
  if (!i || !NamesOf<E>().at(*i).implemented) return std::nullopt;
  return static_cast<E>(*i);
}

// A set of booleans written as a list of words: on = ["read", "sync"].
template <typename T>
struct FlagName {
  Slice name;
  bool T::* flag;
};
template <typename T>
struct FlagNames {
  Slice noun;
  std::span<const FlagName<T>> flags;
};
template <typename T>
const FlagNames<T>& FlagsOf();

// Parses the name of a replica's node ("n3"), a config service node ("m1") or a
// client ("c2"). Returns kNoNode for any other text.
NodeId ParseNodeName(Slice name);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_NAMES_H_
