// Executes one page: takes keys until the page is full. The keys must come in
// ascending order, or in descending order if ReadsBackward.
//
//   PageScan scan(page);
//   for (each key of page.keys, in order) {  // routing keys
//     if (!scan.Take(item)) break;
//   }
//   PageResult result = scan.Finish();
#ifndef WR_ENGINE_QUERY_PAGE_SCAN_H_
#define WR_ENGINE_QUERY_PAGE_SCAN_H_

#include "engine/query/condition.h"
#include "engine/query/page.h"
#include "engine/query/top_rows.h"
#include "engine/query/totals.h"

namespace wringer::query {

class PageScan {
 public:
  // `page` must outlive the scan.
  explicit PageScan(const Page& page)
      : page_(page),
        in_order_(page.select.verb == Verb::kScan &&
                  ReadsInOrder(page.placement)),
        aggregator_(page.select),
        rows_(page.select.descending) {}

  // Returns false if the page is full. The next page then begins with this key.
  bool AddItem(const Item& stored);
  // Like AddItem, for a deleted key. It counts toward the limit of keys.
  bool AddDeletedKey(Slice key);
  PageResult Finish();

 private:
  // `item` has the user's key, not the routing key (engine/shard/placement.h).
  void AddUserItem(const Item& item);
  bool IsFull(Slice key);
  void AddRow(const Item& item);

  const Page& page_;
  const bool in_order_;  // keys arrive in the requested order
  PageResult result_;
  Aggregator aggregator_;
  TopRows rows_;
};

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_PAGE_SCAN_H_
