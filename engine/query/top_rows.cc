#include "engine/query/top_rows.h"

#include <iterator>
#include <utility>

namespace wringer::query {

void TopRows::Add(Row row) {
  if (cutoff_key_ && IsAfter(row.key, *cutoff_key_)) return;
  const std::size_t bytes = SizeOf(row);
  const std::size_t before = rows_.size();
  std::string key = row.key;
  // Most rows arrive in the order of the query.
  rows_.emplace_hint(descending_ ? rows_.begin() : rows_.end(), std::move(key),
                     std::move(row));
  if (rows_.size() > before) bytes_ += bytes;
}

TopRows::Rows::iterator TopRows::Last() {
  return descending_ ? rows_.begin() : std::prev(rows_.end());
}

void TopRows::DropLast() {
  const auto last = Last();
  bytes_ -= SizeOf(last->second);
  rows_.erase(last);
}

void TopRows::TrimTo(std::size_t rows, std::size_t bytes) {
  bool dropped = false;
  while (rows_.size() > 1 && (rows_.size() > rows || bytes_ > bytes)) {
    DropLast();
    dropped = true;
  }
  if (dropped) cutoff_key_ = Last()->first;
}

void TopRows::CutOffAfter(const std::string& key) {
  if (cutoff_key_ && !IsAfter(*cutoff_key_, key)) return;
  cutoff_key_ = key;
  while (!rows_.empty() && IsAfter(Last()->first, *cutoff_key_)) DropLast();
}

std::vector<Row> TopRows::Take() {
  std::vector<Row> rows;
  rows.reserve(rows_.size());
  for (auto& [key, row] : rows_) rows.push_back(std::move(row));
  rows_.clear();
  bytes_ = 0;
  return rows;
}

}  // namespace wringer::query
