#include "sim/systems/kv/workload/edge_cases.h"

#include <algorithm>
#include <set>

#include "engine/txn/batch.h"
#include "gtest/gtest.h"
#include "sim/systems/kv/workload/op_source.h"

namespace wringer::sim {
namespace {

using shard::Placement;

WorkloadSpec Puts() {
  WorkloadSpec spec;
  spec.mix = {.get = 0, .put = 1};
  spec.edge_cases = true;
  return spec;
}

TEST(EdgeCaseWorkload, KeysAreUniqueAndIncludeEmptyAndMaxLength) {
  for (const Placement placement : {Placement::kRange, Placement::kHash}) {
    std::set<std::string> names;
    std::size_t longest = 0;
    for (std::uint64_t i = 0; i < 2000; ++i) {
      const std::string name = NameOfKey(Puts(), placement, i);
      EXPECT_TRUE(names.insert(name).second) << i;
      EXPECT_FALSE(TxnSource::IsTxnKey(name)) << i;
      longest = std::max(longest, shard::RoutingKey(placement, name).size());
      const std::string other = NameWithSuffix(Puts(), i, "/account7");
      EXPECT_LE(shard::RoutingKey(placement, other).size(), txn::kMaxKeyBytes);
    }
    EXPECT_TRUE(names.contains(""));
    EXPECT_EQ(longest, txn::kMaxKeyBytes);
  }
}

TEST(EdgeCaseWorkload, SomeValuesAreEmptyOneByteOrBinary) {
  const OpSource source(Puts(), 7);
  std::set<std::size_t> sizes;
  bool binary = false;
  for (std::uint64_t i = 0; i < 500; ++i) {
    const std::string value = source.Make(1, i).value;
    sizes.insert(value.size());
    binary |= value.find(std::string("\0\xff\r\n", 4)) != std::string::npos;
  }
  EXPECT_TRUE(sizes.contains(0));
  EXPECT_TRUE(sizes.contains(1));
  EXPECT_TRUE(binary);
}

TEST(EdgeCaseWorkload, LargeValuesAreRareAndReachTheLimit) {
  WorkloadSpec spec = Puts();
  spec.max_value_size = txn::kMaxValueBytes;
  constexpr std::uint64_t kWrites = 100'000;
  std::uint64_t sum = 0;
  std::size_t largest = 0;
  for (std::uint64_t id = 1; id <= kWrites; ++id) {
    const std::size_t size = LargeValueSize(spec, 7, OpId(id)).value_or(0);
    sum += size;
    largest = std::max(largest, size);
  }
  EXPECT_EQ(largest, txn::kMaxValueBytes);
  EXPECT_LT(sum / kWrites, 3u << 10);
}

TEST(EdgeCaseWorkload, RecordedScriptReproducesKeysAndValues) {
  WorkloadSpec drawn = Puts();
  drawn.max_value_size = 64 << 10;
  const OpSource source(drawn, 7);
  WorkloadSpec listed = drawn;
  listed.script_of = drawn.clients;
  constexpr std::uint64_t kCount = 2000;
  for (std::uint64_t i = 0; i < kCount; ++i) {
    const PlannedOp op = source.Make(1, i);
    listed.script.push_back({.id = op.id.value(),
                             .kind = ScriptKind::kPut,
                             .key = op.key_number,
                             .value = op.value_size});
  }
  const OpSource again(listed, 7);
  for (std::uint64_t i = 0; i < kCount; ++i) {
    ASSERT_EQ(again.Make(1, i).key, source.Make(1, i).key) << i;
    ASSERT_EQ(again.Make(1, i).value, source.Make(1, i).value) << i;
  }
}

}  // namespace
}  // namespace wringer::sim
