// How text is drawn: with or without colour, with or without Unicode. Every
// colour comes with a symbol or word of the same meaning, so no information is
// lost without colours.
#ifndef WR_REPORTS_RENDER_STYLE_H_
#define WR_REPORTS_RENDER_STYLE_H_

#include <string>
#include <vector>

#include "reports/history/slice.h"

namespace wringer::reports {

enum class Color { kPlain, kGood, kBad, kWarn, kDim, kBold };

struct Style {
  bool color = false;  // ANSI escapes
  bool ascii = false;  // nothing outside ASCII
  int width = 100;     // columns; at least 60 are used

  std::size_t Columns() const { return width < 60 ? 60 : std::size_t(width); }

  // Returns `text` in `color`, or unchanged if colours are off.
  std::string Colorize(Color color, Slice text) const;
  // Returns `unicode`, or `plain` if only ASCII is allowed.
  Slice UnicodeOrAscii(Slice unicode, Slice plain) const {
    return ascii ? plain : unicode;
  }
};

// Pads `text` with spaces to a width of `columns` characters.
std::string PadRight(Slice text, std::size_t columns);
std::string PadLeft(Slice text, std::size_t columns);
// Truncates `text` to `columns` characters. A truncated text ends in "..".
std::string Clip(Slice text, std::size_t columns);
// Breaks `text` between words into lines of at most `columns`. Returns at
// least one line. A number and its unit stay together; a word longer than a
// line is clipped.
std::vector<std::string> WrapLines(Slice text, std::size_t columns);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_STYLE_H_
