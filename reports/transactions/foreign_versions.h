// Finds out, for transactions that another tool recorded, which write each read
// saw, and which reads are wrong whatever the order of the transactions is.
//
// In list-append, a read shows all earlier versions, so the longest list of a
// key gives their order. In rw-register, a value names its writer.
#ifndef WR_REPORTS_TRANSACTIONS_FOREIGN_VERSIONS_H_
#define WR_REPORTS_TRANSACTIONS_FOREIGN_VERSIONS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/import_txns.h"

namespace wringer::reports {

inline constexpr std::uint32_t kNoStep = ~std::uint32_t{0};

// A step of a transaction.
struct StepRef {
  std::uint32_t txn = kNoTxn;
  std::uint32_t step = kNoStep;  // index in ForeignTxns::steps

  // The reference alone, without the members of a derived type.
  StepRef ref() const { return *this; }
};

// A read that is an anomaly by itself.
struct AnomalousRead {
  Anomaly anomaly = Anomaly::kGarbageRead;
  StepRef read{};
  StepRef contradicted_step{};  // the step that it contradicts, if there is one
  std::uint32_t value = 0;      // the value that it has or lacks
  std::uint64_t count = 1;      // cases of this anomaly; this is the first
};

class ForeignVersions {
 public:
  static constexpr std::uint32_t kInitialValue = ~std::uint32_t{0};
  static constexpr std::uint32_t kNeverRead = ~std::uint32_t{0};

  struct Write : StepRef {
    // Its transaction's last write of the key.
    std::uint32_t previous_write_step = kNoStep;
    bool is_final_write = true;  // its transaction has no later one
    std::uint32_t list_position = kNeverRead;  // index in the longest list
  };
  // A read of a value that another transaction wrote.
  struct Read : StepRef {
    std::uint32_t key = 0;
    // The value, or the last element before the reader's own appends.
    std::uint32_t value = kInitialValue;
    // Elements before the reader's own appends.
    std::uint32_t element_count = 0;
    std::uint32_t writer_txn = kNoTxn;  // who wrote `value`
    // True if it contradicts its own transaction, or no other one can have
    // committed its value. It violates all levels that need its rw edges.
    bool is_invalid = false;
    // A list: it is a prefix of the longest one.
    bool is_prefix_of_longest = true;
  };

  // `history` must outlive the object.
  explicit ForeignVersions(const ForeignTxns* history) : history_(*history) {}

  // Call first, and once. Returns InvalidArgument "line N: ..." if a read could
  // have seen two writes, or a write and the initial value.
  absl::Status InferVersions();

  const ForeignTxns& history() const { return history_; }
  // `txn` is kNoTxn if nobody wrote the value.
  Write WriteOf(std::uint32_t key, std::uint32_t value) const;
  // In the order of the transactions and their steps.
  const std::vector<Read>& reads() const { return reads_; }
  // True if it succeeded, or if it has no response and a read saw its write.
  bool Committed(std::uint32_t txn) const { return committed_[txn]; }
  const std::map<Anomaly, AnomalousRead>& anomalous_reads() const {
    return anomalous_reads_;
  }

  // ---- lists ----
  absl::Span<const std::uint32_t> ListOf(std::uint32_t step) const;
  StepRef LongestRead(std::uint32_t key) const { return longest_reads_[key]; }
  absl::Span<const std::uint32_t> LongestList(std::uint32_t key) const {
    return ListOf(longest_reads_[key].step);
  }

  // ---- registers ----
  // A value that was taken as the initial one of its key, only because nobody
  // wrote it and no read of the key returned nil.
  std::optional<std::uint32_t> guessed_initial() const {
    return guessed_initial_;
  }
  // Reads of values that no recorded transaction wrote.
  std::uint64_t reads_without_writer() const { return reads_without_writer_; }

 private:
  // What the current transaction has done to one key so far.
  struct KeyUse {
    std::uint32_t txn = kNoTxn;
    std::uint32_t read = kNoStep;  // index in `reads_` of the first read
    std::vector<std::uint32_t> write_steps{};  // its write steps
  };

  KeyUse& UseOf(std::uint32_t txn, std::uint32_t key);
  absl::Status AddWrites(std::uint32_t txn);
  void FindInitialValues();
  void FindLongestLists();
  void AddReads(std::uint32_t txn);
  void ReadRegister(StepRef at, KeyUse* use);
  void ReadList(StepRef at, KeyUse* use);
  bool CheckAgainstLongest(StepRef at);
  void CheckSource(StepRef at, std::uint32_t value, bool newest);
  bool IsImpossible(const Read& read) const;
  void FindLostWrites();
  void FindCommitted();
  void RecordAnomaly(const AnomalousRead& read);

  const ForeignTxns& history_;
  // By key and value. Never iterated, so the output is deterministic.
  absl::flat_hash_map<std::uint64_t, Write> writes_;
  std::vector<Read> reads_;
  std::vector<bool> committed_;
  std::map<Anomaly, AnomalousRead> anomalous_reads_;
  std::optional<std::uint32_t> guessed_initial_;
  std::uint64_t reads_without_writer_ = 0;
  // By key:
  std::vector<KeyUse> key_uses_;
  std::vector<std::uint32_t> initial_values_;
  std::vector<StepRef> longest_reads_;
  // Elements whose source was checked.
  std::vector<std::uint32_t> checked_element_counts_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_FOREIGN_VERSIONS_H_
