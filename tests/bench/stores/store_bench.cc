// Runs all workloads on one store and prints a line "MEASURE FIGURE" for each.
//
//   store_bench lsm 300000 /dev/shm        CPU us per operation, amplification
//   store_bench --recoveries lsm           crash-and-recover cycles per CPU-s
//
// Keys have 16 bytes, values 100, each operation is a commit of its own. CPU is
// that of the whole process, background threads included.
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/base/random.h"
#include "sim/crashcheck/engine_boot.h"
#include "sim/crashcheck/storage_workload.h"
#include "tests/bench/stores/store.h"

namespace wringer::bench {
namespace {

constexpr std::uint64_t kEntryBytes = 116;

double CpuSeconds() {
  rusage used = {};
  getrusage(RUSAGE_SELF, &used);
  const auto seconds = [](const timeval& t) {
    return double(t.tv_sec) + 1e-6 * double(t.tv_usec);
  };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

// Bytes given to write calls so far.
std::uint64_t WrittenBytes() {
  std::ifstream io("/proc/self/io");
  std::string name;
  std::uint64_t value = 0;
  while (io >> name >> value) {
    if (name == "wchar:") return value;
  }
  return 0;
}

std::uint64_t DiskBytes(const std::string& directory) {
  std::uint64_t bytes = 0;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.is_regular_file()) bytes += entry.file_size();
  }
  return bytes;
}

// Waits until the background threads of a store use no more CPU time.
void AwaitQuiet() {
  double before = CpuSeconds();
  for (int quiet = 0; quiet < 5;) {
    usleep(50'000);
    const double now = CpuSeconds();
    quiet = now - before < 0.0005 ? quiet + 1 : 0;
    before = now;
  }
}

class Bench {
 public:
  Bench(Store* store, std::uint64_t entries, std::string directory)
      : store_(*store), n_(entries), directory_(std::move(directory)) {
    for (std::uint64_t i = 0; i < 2000; ++i) {
      noise_ += static_cast<char>('a' + random_.Below(26));
    }
  }

  void Run() {
    Measure("fillrandom", n_, [&](std::uint64_t i) { Put(Scattered(i)); });
    Amplification("fillrandom", n_);
    Measure("overwrite", n_, [&](std::uint64_t) { Put(random_.Below(n_)); });
    Amplification("overwrite", n_);
    MeasureReads("readrandom", n_, [&](std::uint64_t) {
      WR_CHECK(store_.Get(Key(random_.Below(n_))) == 100);
    });
    MeasureReads("readmissing", n_, [&](std::uint64_t) {
      WR_CHECK(store_.Get(Key(random_.Below(n_)) + "x") == 0);
    });
    MeasureReads("scan100", n_ / 10, [&](std::uint64_t) {
      store_.Scan(Key(random_.Below(n_)), 100);
    });
    rusage used = {};
    getrusage(RUSAGE_SELF, &used);
    std::printf("memory %.1f\n", double(used.ru_maxrss) / 1024);
    MeasureSynced();
    MeasureDeletes();
  }

 private:
  template <typename Fn>
  void Measure(const char* name, std::uint64_t count, Fn fn) {
    const double before = CpuSeconds();
    written_ = WrittenBytes();
    store_.Run([&] {
      for (std::uint64_t i = 0; i < count; ++i) fn(i);
      store_.Settle();
    });
    AwaitQuiet();
    std::printf("%s %.3f\n", name,
                1e6 * (CpuSeconds() - before) / double(count));
    std::fflush(stdout);
  }
  void MeasureSynced() {
    bool synced = true;
    const auto put = [&](std::uint64_t) {
      synced = synced && store_.PutSynced(Key(random_.Below(n_)),
                                          std::string_view(noise_).substr(
                                              random_.Below(1900), 100));
    };
    store_.Run([&] { put(0); });
    if (synced) Measure("putsynced", n_ / 30, put);
  }
  // Deletes the first nine tenths of all keys, in order: then the files must be
  // small, and the first keys must be found quickly.
  void MeasureDeletes() {
    Measure("delete", n_ / 10 * 9,
            [&](std::uint64_t i) { store_.Delete(Key(i)); });
    std::printf("space_delete %.2f\n",
                double(DiskBytes(directory_)) / double(n_ * kEntryBytes));
    MeasureReads("firstten", 100,
                 [&](std::uint64_t) { store_.Scan(Key(0), 10); });
  }
  // Prints the median of parts, because other processes on the machine empty
  // its caches now and then.
  template <typename Fn>
  void MeasureReads(const char* name, std::uint64_t count, Fn fn) {
    constexpr std::uint64_t kParts = 25;
    std::vector<double> parts;
    store_.Run([&] {
      for (std::uint64_t part = 0; part < kParts; ++part) {
        const double before = CpuSeconds();
        for (std::uint64_t i = 0; i < count / kParts; ++i) fn(i);
        parts.push_back(CpuSeconds() - before);
      }
    });
    std::sort(parts.begin(), parts.end());
    std::printf("%s %.3f\n", name,
                1e6 * parts[kParts / 2] / double(count / kParts));
    std::fflush(stdout);
  }
  void Amplification(const char* after, std::uint64_t puts) {
    std::printf("written_%s %.2f\n", after,
                double(WrittenBytes() - written_) / double(puts * kEntryBytes));
    std::printf("space_%s %.2f\n", after,
                double(DiskBytes(directory_)) / double(n_ * kEntryBytes));
  }

  void Put(std::uint64_t entry) {
    store_.Put(Key(entry),
               std::string_view(noise_).substr(random_.Below(1900), 100));
  }
  // Each number below n_ once, in an order that looks random.
  std::uint64_t Scattered(std::uint64_t i) const {
    return (i * 2'654'435'761u) % n_;
  }
  static std::string Key(std::uint64_t entry) {
    char key[21];
    std::snprintf(key, sizeof key, "%016llu",
                  static_cast<unsigned long long>(entry));
    return std::string(key, 16);
  }

  Store& store_;
  const std::uint64_t n_;
  const std::string directory_;
  RandomStream random_{1, PurposeId("bench.stores")};
  std::string noise_;
  std::uint64_t written_ = 0;
};

int MeasureStore(const std::string& name, std::uint64_t entries,
                 const std::string& where) {
  std::string directory = where + "/store_bench.XXXXXX";
  WR_CHECK(mkdtemp(directory.data()) != nullptr);
  constexpr std::string_view kNoJournal = "-nojournal";
  const bool journal = !name.ends_with(kNoJournal);
  std::unique_ptr<Store> store = OpenPeer(name, directory);
  if (store == nullptr && std::isupper(name[0]) == 0) {
    const std::string engine =
        journal ? name : name.substr(0, name.size() - kNoJournal.size());
    store = OpenOurs(engine, journal, directory);
  }
  if (store != nullptr) Bench(store.get(), entries, directory).Run();
  const bool known = store != nullptr;
  store.reset();
  std::filesystem::remove_all(directory);
  return known ? 0 : 2;
}

// A store of 300 keys: write ten batches, lose power, recover, read all. The
// journal grows to twice the data before a checkpoint is due.
int MeasureRecoveries(const std::string& engine) {
  constexpr int kCycles = 1000;
  sim::SimulatedEngineOptions options;
  options.engine.engine = engine;
  options.engine.directory = "/data";
  options.engine.checkpoint_bytes = 64 << 10;
  options.engine.lsm.memtable_bytes = 64 << 10;
  options.disk = sim::MakeDiskOptions("ext4-ordered", "nvme-consumer").value();
  fiber::StackSlabCache stacks;
  options.stacks = &stacks;
  sim::DurableImage image;
  std::uint64_t sequence = 0;
  const double before = CpuSeconds();
  for (int cycle = 0; cycle <= kCycles; ++cycle) {
    options.seed = static_cast<std::uint64_t>(cycle);
    sim::SimulatedEngine life(options, cycle == 0 ? nullptr : &image);
    const auto body = [&](storage::StorageEngine& e) {
      const auto report = e.Open();
      WR_CHECK(report.ok() && report->recovered_sequence.value() >= sequence);
      sequence = report->recovered_sequence.value();
      const auto it = e.NewIterator();
      std::uint64_t keys = 0;
      for (it->SeekToFirst(); it->Valid(); it->Next()) ++keys;
      WR_CHECK(it->status().ok() && (cycle == 0 || keys == 300));
      for (std::uint64_t i = 0; i < (cycle == 0 ? 300u : 10u); ++i) {
        storage::WriteBatch batch;
        batch.Put("key" + std::to_string((sequence + 1) % 300),
                  std::string(100, 'v'));
        WR_CHECK(e.Apply(batch, SequenceNumber{++sequence},
                         storage::Durability::kDurable)
                     .ok());
      }
      while (e.HasWork()) WR_CHECK(e.Work().ok());
    };
    WR_CHECK(life.Run(body, [] {}).ok());
    life.disk().PowerLoss();
    image = life.disk().SyncedImage();
  }
  std::printf("recoveries %.0f\n", kCycles / (CpuSeconds() - before));
  return 0;
}

int Main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 2 && words[0] == "--recoveries") {
    return MeasureRecoveries(words[1]);
  }
  if (words.size() != 3) {
    std::fprintf(stderr, "usage: store_bench STORE ENTRIES DIRECTORY\n");
    return 2;
  }
  return MeasureStore(words[0], std::strtoull(words[1].c_str(), nullptr, 10),
                      words[2]);
}

}  // namespace
}  // namespace wringer::bench

int main(int argc, char** argv) { return wringer::bench::Main(argc, argv); }
