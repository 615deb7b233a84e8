// The first rows of a scan, in ascending or descending order of keys.
//
// Rows may be added in any order. If some rows were left out, cutoff_key() is
// the key up to which the rows are complete; rows after it are unknown.
#ifndef WR_ENGINE_QUERY_TOP_ROWS_H_
#define WR_ENGINE_QUERY_TOP_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/query/page.h"

namespace wringer::query {

// Approximate size of a row in a response.
inline std::size_t SizeOf(const Row& row) {
  return row.key.size() + row.value.size() + 16;
}

class TopRows {
 public:
  explicit TopRows(bool descending) : descending_(descending) {}

  // Ignores a row that is after cutoff_key() or has the key of an existing row.
  void Add(Row row);
  // Drops rows from the end until at most `rows` rows and `bytes` bytes are
  // left. Keeps at least one row. If it drops rows, cutoff_key() becomes the
  // last key left.
  void TrimTo(std::size_t rows, std::size_t bytes);
  // Records that rows after `key` may be missing, and drops the rows after it.
  void CutOffAfter(const std::string& key);
  // Calls CutOffAfter with the key of the last row. REQUIRES: there is a row.
  void CutOffAfterLastRow() { CutOffAfter(Last()->first); }

  std::size_t size() const { return rows_.size(); }
  std::size_t bytes() const { return bytes_; }
  const std::optional<std::string>& cutoff_key() const { return cutoff_key_; }
  // Removes and returns all rows, ascending by key even if `descending`.
  std::vector<Row> Take();

 private:
  using Rows = StringMap<Row>;

  Rows::iterator Last();
  void DropLast();
  // True if `a` comes after `b` in the order of the query.
  bool IsAfter(const std::string& a, const std::string& b) const {
    return descending_ ? a < b : a > b;
  }

  bool descending_;
  Rows rows_;  // by key
  std::size_t bytes_ = 0;
  std::optional<std::string> cutoff_key_;
};

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_TOP_ROWS_H_
