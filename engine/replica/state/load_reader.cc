#include "engine/replica/state/load_reader.h"

#include <memory>
#include <string>

#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::replica {

absl::StatusOr<std::vector<shard::Load>> MeasureLoads(
    const std::vector<shard::KeyRange>& ranges, const shard::LoadMeter& meter,
    const ReplicaOptions& options, env::Env* env,
    storage::StorageEngine* engine) {
  std::vector<shard::Load> loads;
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  std::string first;
  std::size_t slice = 0;
  for (const shard::KeyRange& range : ranges) {
    shard::Load& load = loads.emplace_back();
    shard::MedianFinder middle;
    MakeDataKey(range.begin, &first);
    const auto it = engine->NewIterator(view.get());
    for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
      const Slice key = it->key().substr(1);
      if (!range.Contains(key)) break;
      load.bytes += key.size() + it->value().size();
      middle.Add(key);
      if (++slice % options.limits.query_slice_keys != 0) continue;
      env->cpu->Charge(options.cpu.per_scanned *
                       Nanos(options.limits.query_slice_keys));
      env->fibers->Sleep(0);
    }
    WR_RETURN_IF_ERROR(it->status());
    load.median_record_key = middle.Median();
    meter.Measure(range, env->clock->Monotonic(), &load);
  }
  return loads;
}

}  // namespace wringer::replica
