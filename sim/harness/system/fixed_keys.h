// The settings that a generated run must take from the user's scenario.
//
// With a file, these are all settings except the unwritten keys of the
// environment (System::IsEnvironmentSetting), and except the tables in
// fuzz.vary. Without a file, and in those tables, they are the keys of --set.
#ifndef WR_SIM_HARNESS_SYSTEM_FIXED_KEYS_H_
#define WR_SIM_HARNESS_SYSTEM_FIXED_KEYS_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/settings/schema.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Paths are dotted, and name a value or an array of tables. Faults and
// expectations have rules of their own, and are never listed here.
class FixedKeys {
 public:
  // `base` must outlive this object. `is_valid`: it can run as it is, which a
  // scenario without a file need not.
  explicit FixedKeys(const Scenario* base, bool is_valid = false);

  const Scenario& base() const { return base_; }
  bool empty() const { return keys_.empty(); }
  bool Has(Slice path) const;

  // Gives the fixed keys of `scenario` the values of the base. Returns the
  // paths of those that had another value.
  std::vector<std::string> Restore(Scenario* scenario) const;

  // Applies `fit`, which adapts settings to each other, but keeps the fixed
  // keys. Returns a fixed key that does not fit the drawn values, or "". A
  // change that `fit` would also make to the base is the user's own choice, and
  // no conflict.
  std::string AdjustUnfixedKeys(absl::FunctionRef<void(Scenario*)> fit,
                                Scenario* scenario) const;

 private:
  struct Key {
    std::string path;
    std::vector<const settings::Field*> fields;  // from the top table
  };

  void CollectKeys(const settings::Table& table, const void* object,
                   const Key& at);
  bool IsFixed(const std::string& path) const;
  bool IsImplied(Slice path) const;

  const Scenario& base_;
  const bool base_is_valid_;
  std::vector<Key> keys_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_FIXED_KEYS_H_
