#include "tests/sim/world/disk/sqlite_oracle.h"

#include <sqlite3.h>

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "engine/env/env.h"
#include "engine/storage/sqlite/vfs.h"
#include "sim/world/disk/untimed_disk.h"
#include "tests/sim/world/disk/crashing_files.h"

namespace wringer::sim {
namespace {

using storage::sqlite::Vfs;

constexpr int kTransactions = 12;
constexpr std::uint64_t kRows = 120;
constexpr char kPath[] = "/oracle.db";

// id -> (tag, payload); the number of the transaction is row 0.
using Rows = std::map<std::uint64_t, std::pair<std::uint64_t, std::string>>;

void DrawRow(RandomStream* random, std::uint64_t tag, Rows* rows) {
  const std::uint64_t id = 1 + random->Below(kRows);
  if (random->Below(5) == 0) {
    rows->erase(id);
    return;
  }
  const char letter = static_cast<char>('a' + random->Below(26));
  (*rows)[id] = {tag, std::string(20 + random->Below(400), letter)};
}

// states[n]: the table after transaction n. It does not depend on the setting.
std::vector<Rows> DrawStates() {
  RandomStream random(1, PurposeId("test.sqlite_oracle"));
  std::vector<Rows> states(1);
  for (std::uint64_t i = 0; i < kRows; ++i) DrawRow(&random, 0, &states[0]);
  states[0][0] = {0, ""};
  for (std::uint64_t n = 1; n <= kTransactions; ++n) {
    states.push_back(states.back());
    // Some transactions are larger than the cache.
    const std::uint64_t changes = n % 4 == 0 ? 60 : 1 + random.Below(8);
    for (std::uint64_t i = 0; i < changes; ++i) {
      DrawRow(&random, n, &states.back());
    }
    states.back()[0] = {n, ""};
  }
  return states;
}

// The SQL that leads from one state to the next.
std::string Difference(const Rows& from, const Rows& to) {
  std::string sql = "BEGIN;";
  for (const auto& [id, row] : from) {
    if (to.count(id) == 0) {
      absl::StrAppend(&sql, "DELETE FROM t WHERE id=", id, ";");
    }
  }
  for (const auto& [id, row] : to) {
    const auto old = from.find(id);
    if (old != from.end() && old->second == row) continue;
    absl::StrAppend(&sql, "REPLACE INTO t VALUES(", id, ",", row.first, ",'",
                    row.second, "');");
  }
  return sql + "COMMIT";
}

// Always shows 0, because these processes need no time.
class StoppedClock final : public env::Clock {
 public:
  Nanos Monotonic() const override { return 0; }
  Nanos Wall() const override { return 0; }
  env::Instant Now() const override { return {}; }
};

// One process that uses the database.
class Process {
 public:
  Process(const SqliteSetting& setting, env::FileSystem* files,
          std::uint64_t entropy)
      : vfs_(&env_, /*checksums=*/false) {
    env_.clock = &clock_;
    env_.files = files;
    env_.entropy = entropy;
    if (setting.journal != "PERSIST") vfs_.set_appends_journals();
    vfs_.Run([&] {
      constexpr int kFlags =
          SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
      ok_ = sqlite3_open_v2(kPath, &db_, kFlags, vfs_.name()) == SQLITE_OK;
    });
    ok_ = ok_ &&
          Execute(absl::StrCat("PRAGMA page_size=1024; PRAGMA cache_size=20;"
                               "PRAGMA journal_mode=",
                               setting.journal,
                               "; PRAGMA synchronous=", setting.synchronous,
                               "; PRAGMA wal_autocheckpoint=20"));
  }
  // Ends without another call on a file.
  ~Process() {
    vfs_.FailAllIo();
    WR_CHECK(sqlite3_close(db_) == SQLITE_OK);
  }
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  bool Execute(const std::string& sql) {
    bool done = false;
    vfs_.Run([&] {
      done = sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr) ==
             SQLITE_OK;
    });
    return done;
  }
  // Nothing if the table cannot be read or a check of SQLite fails.
  std::optional<Rows> Read() {
    Rows rows;
    bool whole = ok_;
    vfs_.Run([&] {
      whole = whole && Query("PRAGMA integrity_check", [&](sqlite3_stmt* row) {
                return Text(row, 0) == "ok";
              });
      whole = whole && Query("SELECT * FROM t", [&](sqlite3_stmt* row) {
                rows[Number(row, 0)] = {Number(row, 1), Text(row, 2)};
                return true;
              });
    });
    if (!whole) return std::nullopt;
    return rows;
  }
  bool ok() const { return ok_; }

 private:
  static std::uint64_t Number(sqlite3_stmt* row, int column) {
    return static_cast<std::uint64_t>(sqlite3_column_int64(row, column));
  }
  static std::string Text(sqlite3_stmt* row, int column) {
    const void* const bytes = sqlite3_column_blob(row, column);
    const int n = sqlite3_column_bytes(row, column);
    return n == 0 ? std::string()
                  : std::string(static_cast<const char*>(bytes),
                                static_cast<std::size_t>(n));
  }
  bool Query(const char* sql, absl::FunctionRef<bool(sqlite3_stmt*)> on_row) {
    sqlite3_stmt* statement = nullptr;
    bool good =
        sqlite3_prepare_v2(db_, sql, -1, &statement, nullptr) == SQLITE_OK;
    int code = SQLITE_DONE;
    while (good && (code = sqlite3_step(statement)) == SQLITE_ROW) {
      good = on_row(statement);
    }
    sqlite3_finalize(statement);
    return good && code == SQLITE_DONE;
  }

  StoppedClock clock_;
  env::Env env_;
  Vfs vfs_;
  sqlite3* db_ = nullptr;
  bool ok_ = false;
};

class Oracle {
 public:
  Oracle(const SqliteSetting& setting, const DiskOptions& options)
      : setting_(setting),
        states_(DrawStates()),
        disk_(options),
        power_(&disk_) {
    for (std::size_t n = 1; n < states_.size(); ++n) {
      transactions_.push_back(Difference(states_[n - 1], states_[n]));
    }
    Mount({});
    {
      Process process(setting_, files_.get(), 1);
      WR_CHECK(process.Execute(
          "CREATE TABLE t(id INTEGER PRIMARY KEY, tag INTEGER, payload TEXT);"
          "CREATE INDEX by_tag ON t(tag, payload)"));
      WR_CHECK(process.Execute(Difference({}, states_[0])));
    }
    image_ = disk_.disk().VisibleImage();
  }

  // Counts the calls of a run without a crash.
  void Measure() {
    Work({});
    calls_ = power_.calls();
    syncs_ = power_.syncs();
  }
  // Commits until the power is lost. Returns how many
  // transactions were acknowledged.
  std::uint64_t Work(const CrashPoint& point) {
    disk_.disk().Restore(image_);
    Mount(point);
    Process process(setting_, files_.get(), point.key + 2);
    std::uint64_t acknowledged = 0;
    for (const std::string& transaction : transactions_) {
      if (!process.ok() || !process.Execute(transaction)) break;
      ++acknowledged;
    }
    power_.Cut();
    return acknowledged;
  }
  // A recovery that also loses power.
  void RecoverInPart(const CrashPoint& point) {
    Mount(point);
    Process(setting_, files_.get(), point.key + 3).Read();
    power_.Cut();
  }
  // Recovers, and compares with what was acknowledged.
  void Judge(std::uint64_t acknowledged, Tally* tally) {
    Mount({});
    Process process(setting_, files_.get(), 4);
    const std::optional<Rows> rows = process.Read();
    std::string failure;
    if (!rows.has_value()) {
      failure = "damaged";
    } else {
      const auto row = rows->find(0);
      const std::uint64_t n = row == rows->end() ? 0 : row->second.first;
      if (n >= states_.size() || *rows != states_[n]) {
        failure = absl::StrCat("no committed state, near ", n);
      } else if (n < acknowledged) {
        failure = absl::StrCat(n, " of ", acknowledged, " transactions");
        ++tally->lost;
        --tally->corrupt;
      }
    }
    ++tally->crashes;
    if (failure.empty()) return;
    ++tally->corrupt;
    if (tally->first_failure.empty()) {
      tally->first_failure =
          absl::StrCat("crash ", tally->crashes, ": ", failure);
    }
  }
  // A point within the last run. Every second one is a sync.
  CrashPoint DrawPoint(RandomStream* random) const {
    CrashPoint point;
    point.of_syncs = syncs_ > 0 && random->Below(2) == 0;
    point.call = 1 + random->Below(point.of_syncs ? syncs_ : calls_);
    point.in_request = random->Below(2) == 0;
    point.key = random->Next();
    return point;
  }
  std::uint64_t trace() { return disk_.disk().trace_hash(); }

 private:
  void Mount(const CrashPoint& point) {
    power_.On(point);
    files_ = std::make_unique<CrashingFiles>(disk_.Mount(), &power_);
  }

  const SqliteSetting setting_;
  const std::vector<Rows> states_;
  std::vector<std::string> transactions_;
  UntimedDisk disk_;
  PowerSwitch power_;
  std::unique_ptr<env::FileSystem> files_;
  DurableImage image_;
  std::uint64_t calls_ = 0;  // of the run without a crash
  std::uint64_t syncs_ = 0;
};

}  // namespace

std::ostream& operator<<(std::ostream& out, const Tally& tally) {
  return out << tally.crashes << " crashes, " << tally.lost << " lost commits, "
             << tally.corrupt << " corrupt; first: " << tally.first_failure;
}

Tally LosePower(const SqliteSetting& setting, const DiskOptions& disk,
                int crashes, int recoveries) {
  Oracle oracle(setting, disk);
  oracle.Measure();
  // Each combination has its own crashes.
  const std::uint64_t cell = Hash64(absl::StrCat(
      setting.journal, "/", setting.synchronous, "/", disk.profile.name));
  Tally tally;
  for (int i = 0; i < crashes; ++i) {
    RandomStream random(disk.seed, PurposeId("test.sqlite_crash"), cell,
                        static_cast<std::uint64_t>(i));
    const std::uint64_t acknowledged = oracle.Work(oracle.DrawPoint(&random));
    for (int r = 0; r < recoveries; ++r) {
      oracle.RecoverInPart({.call = 1 + random.Below(12),
                            .in_request = random.Below(2) == 0,
                            .key = random.Next()});
    }
    oracle.Judge(acknowledged, &tally);
  }
  return tally;
}

std::uint64_t TraceOfRun(const SqliteSetting& setting, const DiskOptions& disk,
                         std::uint64_t entropy) {
  Oracle oracle(setting, disk);
  oracle.Work({.key = entropy});
  return oracle.trace();
}

}  // namespace wringer::sim
