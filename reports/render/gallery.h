// An index of scenarios by topic, as a page and for a terminal.
#ifndef WR_REPORTS_RENDER_GALLERY_H_
#define WR_REPORTS_RENDER_GALLERY_H_

#include <string>
#include <vector>

#include "reports/render/style.h"

namespace wringer::reports {

struct GalleryItem {
  std::string path;  // of the scenario
  std::string name;
  std::string about;  // a sentence or two; may be empty
  std::vector<std::string> tags;
  std::string shown_violation;  // "safety/lost-ack"; empty: nothing goes wrong
  std::string command;          // the command that runs the scenario
  std::string page_url;         // the address of its page; empty: there is none
};

// Prints one line for each item, below the title of its topic. Within a topic,
// the order of `items` is kept.
std::string GalleryText(const std::vector<GalleryItem>& items,
                        const Style& style);
std::string GalleryPage(const std::vector<GalleryItem>& items);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_GALLERY_H_
