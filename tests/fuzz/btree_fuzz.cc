// Nodes, heads and page maps of the B-tree engine on hostile bytes.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/storage/btree/format.h"
#include "engine/storage/btree/node.h"
#include "engine/storage/btree/page_map.h"

namespace {

void ReadMap(wringer::Slice bytes) {
  constexpr std::size_t kChunkBytes = 64;
  wringer::storage::btree::PageMap map(/*first=*/2, kChunkBytes);
  std::size_t chunks = 0;
  for (; bytes.size() >= kChunkBytes; bytes.remove_prefix(kChunkBytes)) {
    const wringer::Slice chunk = bytes.substr(0, kChunkBytes);
    if (!map.LoadChunk(chunk)) return;
    WR_CHECK(map.Chunk(chunks++) == chunk);
  }
  // Allocate() must not return pages that the tree still uses.
  const wringer::storage::btree::Extent free = map.Allocate(3);
  for (std::uint32_t i = 0; i < free.page_count; ++i) {
    WR_CHECK(!map.in_tree(free.first_page + i));
  }
  map.Free(free);
  WR_CHECK(map.allocated_pages() == map.tree_pages());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  using namespace wringer;                  // NOLINT: a fuzz target is
  using namespace wringer::storage::btree;  // NOLINT: one function
  const Slice bytes(reinterpret_cast<const char*>(data), size);
  ReadMap(bytes);
  FileHeader head;
  if (DecodeFileHeader(bytes, &head)) {
    FileHeader again;
    WR_CHECK(DecodeFileHeader(EncodeFileHeader(head), &again) && again == head);
  }
  Node node;
  if (!Node::Parse(bytes, &node)) return 0;
  // Every node that was decoded can be searched and encoded again.
  std::vector<std::string> keys(node.size());
  std::vector<Entry> entries(node.size());
  for (std::size_t i = 0; i < node.size(); ++i) {
    if (node.level() == 0 || i > 0) node.KeyAt(i, &keys[i]);
    entries[i].key = keys[i];
    if (node.level() == 0) {
      WR_CHECK(node.Find(keys[i]) == i && node.LowerBound(keys[i]) == i);
      entries[i].value = node.ValueAt(i);
    } else {
      WR_CHECK(i == 0 || node.ChildOf(keys[i]) == i);
      entries[i].child = node.ChildAt(i);
    }
  }
  const std::string image = EncodeNode(node.level(), entries, 1024);
  Node again;
  WR_CHECK(Node::Parse(image, &again) && again.size() == node.size());
  return 0;
}
