#include "sim/triage/shrink/ddmin.h"

#include <algorithm>
#include <numeric>

namespace wringer::sim {
namespace {

// `whole` without its elements [from, from + count).
Subset WithoutRange(const Subset& whole, std::size_t from, std::size_t count) {
  Subset rest;
  rest.reserve(whole.size());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    if (i < from || i >= from + count) rest.push_back(whole[i]);
  }
  return rest;
}

// The number of proposals created at a time. Limits memory, because each
// proposal is as long as the list.
constexpr std::size_t kProposalsPerBatch = 32;

// Returns the next proposals. The first lacks the chunk that ends at `end`, the
// second lacks the chunk before it, and so on. Late chunks come first, because
// events after the failure are the easiest to remove.
std::vector<Subset> NextProposals(const Subset& whole, std::size_t chunk,
                                  std::size_t end) {
  std::vector<Subset> proposals;
  std::size_t place = end;
  while (place > 0 && proposals.size() < kProposalsPerBatch) {
    const std::size_t from = place > chunk ? place - chunk : 0;
    proposals.push_back(WithoutRange(whole, from, place - from));
    place = from;
  }
  return proposals;
}

// Removes all chunks of this size that are not needed. True if any was
// removed.
bool RemoveUnneededChunks(std::size_t chunk,
                          const FindFirstFailing& find_first_failing,
                          Subset* whole) {
  bool changed = false;
  std::size_t end = whole->size();
  while (end > 0) {
    const std::vector<Subset> proposals = NextProposals(*whole, chunk, end);
    const std::optional<std::size_t> hit = find_first_failing(proposals);
    const std::size_t passed = hit.value_or(proposals.size()) * chunk;
    end -= std::min(passed, end);
    if (!hit) continue;
    end -= std::min(chunk, end);
    *whole = proposals[*hit];
    changed = true;
  }
  return changed;
}

}  // namespace

Subset MinimalSubset(std::size_t size,
                     const FindFirstFailing& find_first_failing) {
  Subset whole(size);
  std::iota(whole.begin(), whole.end(), std::size_t{0});
  if (size == 0 || find_first_failing({{}})) return {};
  std::size_t chunk = (size + 1) / 2;
  for (;;) {
    const bool changed =
        RemoveUnneededChunks(chunk, find_first_failing, &whole);
    if (chunk > 1) {
      chunk = (std::min(chunk, whole.size()) + 1) / 2;
    } else if (!changed) {
      return whole;  // no single element can be removed
    }
  }
}

}  // namespace wringer::sim
