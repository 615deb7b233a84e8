#include "sim/systems/programs/drivers/junit.h"

#include <expat.h>

#include <limits>
#include <memory>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"

namespace wringer::sim {
namespace {

std::string OneLine(std::string text) {
  constexpr std::size_t kMaxBytes = 300;
  for (char& c : text) {
    if (absl::ascii_isspace(static_cast<unsigned char>(c))) c = ' ';
  }
  absl::RemoveExtraAsciiWhitespace(&text);
  return reports::PrintableText(text.substr(0, kMaxBytes));
}

std::string XmlAttribute(const char** attributes, Slice name) {
  for (; *attributes != nullptr; attributes += 2) {
    if (name == attributes[0]) return attributes[1];
  }
  return "";
}

bool IsFailure(Slice element) {
  return element == "failure" || element == "error";
}

struct JUnitReader {
  void Start(Slice element, const char** attributes) {
    if (element == "testcase") {
      const std::string group = XmlAttribute(attributes, "classname");
      const std::string name = XmlAttribute(attributes, "name");
      // Jest repeats the name as the class.
      open = {OneLine(group.empty() || group == name
                          ? name
                          : absl::StrCat(group, ".", name))};
      skipped = XmlAttribute(attributes, "status") == "notrun";  // GoogleTest
    } else if (element == "testsuite") {
      suite = XmlAttribute(attributes, "name");
    } else if (element == "skipped") {
      skipped = true;
    } else if (IsFailure(element) && !open) {
      tests.push_back({OneLine(suite.empty() ? "the test suite" : suite), false,
                       OneLine(XmlAttribute(attributes, "message"))});
    } else if (IsFailure(element) && open->passed) {
      open->passed = false;
      open->message = XmlAttribute(attributes, "message");
      wants_text = open->message.empty();
    }
  }

  void End(Slice element) {
    wants_text = false;
    if (element != "testcase" || !open) return;
    open->message = OneLine(open->message);
    if (!skipped || !open->passed) tests.push_back(*open);
    open.reset();
  }

  std::vector<JUnitTest> tests;
  std::string suite;
  std::optional<JUnitTest> open;
  bool skipped = false;
  bool wants_text = false;  // the failure has no `message`
};

// Recent versions of expat deprecate this function, and older ones lack its
// replacement.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
XML_Size LineOf(XML_Parser parser) { return XML_GetCurrentLineNumber(parser); }
#pragma GCC diagnostic pop

}  // namespace

absl::StatusOr<std::vector<JUnitTest>> ParseJUnit(Slice xml) {
  if (xml.size() > std::size_t{std::numeric_limits<int>::max()}) {
    return absl::InvalidArgumentError("the file is too large");
  }
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(
      XML_ParserCreate(nullptr), XML_ParserFree);
  JUnitReader reader;
  XML_SetUserData(parser.get(), &reader);
  XML_SetElementHandler(
      parser.get(),
      [](void* self, const char* element, const char** attributes) {
        static_cast<JUnitReader*>(self)->Start(element, attributes);
      },
      [](void* self, const char* element) {
        static_cast<JUnitReader*>(self)->End(element);
      });
  XML_SetCharacterDataHandler(
      parser.get(), [](void* self, const char* text, int size) {
        auto& into = *static_cast<JUnitReader*>(self);
        if (into.wants_text && into.open)
          into.open->message.append(text, std::size_t(size));
      });
  if (XML_Parse(parser.get(), xml.data(), int(xml.size()), XML_TRUE) !=
      XML_STATUS_OK) {
    return absl::InvalidArgumentError(
        absl::StrCat("line ", LineOf(parser.get()), ": ",
                     XML_ErrorString(XML_GetErrorCode(parser.get()))));
  }
  return std::move(reader.tests);
}

}  // namespace wringer::sim
