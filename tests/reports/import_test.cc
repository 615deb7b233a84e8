// Foreign formats: what they mean, and what is refused, line by line.
#include "reports/history/import.h"

#include <random>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"
#include "reports/check/check_foreign.h"
#include "reports/history/edn_reader.h"
#include "reports/history/json_reader.h"
#include "reports/history/jsonl.h"
#include "reports/history/unpack.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

CheckStatus Verdict(const absl::StatusOr<ForeignHistory>& history) {
  EXPECT_TRUE(history.ok()) << history.status();
  return CheckForeign(*history).status;
}

CheckStatus OfEdn(const std::string& text,
                  ForeignModel model = ForeignModel::kCasRegister) {
  return Verdict(ImportJepsenEdn(text, {.model = model}));
}

CheckStatus Log(const std::string& lines) {
  std::string text;
  for (const char c : lines) {
    text += c == ' ' ? "\t" : std::string(1, c);
  }
  std::string log;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    log += "INFO  jepsen.util - " + text.substr(at, end - at) + "\n";
    at = end + 1;
  }
  return Verdict(ImportJepsenLog(log, {}));
}

std::string ErrorOf(const absl::StatusOr<ForeignHistory>& history) {
  return history.ok() ? "" : std::string(history.status().message());
}

constexpr CheckStatus kLegal = CheckStatus::kHolds;
constexpr CheckStatus kIllegal = CheckStatus::kViolated;
constexpr CheckStatus kNotTested = CheckStatus::kNotApplicable;

TEST(JepsenEdn, AcceptsTopLevelEventsOrAVectorOfEvents) {
  const std::string events =
      "{:process 0 :type :invoke :f :write :value 3}\n"
      "{:process 0, :type :ok, :f :write, :value 3} ; done\n"
      "{:process 1 :type :invoke :f :read :value nil}\n"
      "#_{:ignored true}\n"
      "#jepsen.history.Op{:process 1 :type :ok :f :read :value 3}\n";
  EXPECT_EQ(OfEdn(events), kLegal);
  EXPECT_EQ(OfEdn("[" + events + "]"), kLegal);
  EXPECT_EQ(OfEdn("(" + events + ")"), kLegal);
}

TEST(JepsenEdn, ValuesArePrintedInCanonicalForm) {
  const auto text = [](Slice edn) { return EdnText(ParseEdn(edn)->front()); };
  EXPECT_EQ(text("{:b 1, :a (2 1)}"), "{:a [2 1] :b 1}");
  EXPECT_EQ(text("#{10 9 1}"), "#{1 9 10}");
  EXPECT_NE(text(R"(["a" "b"])"), text(R"(["a\" \"b"])"));
  EXPECT_EQ(text("18446744073709551615N"), "18446744073709551615");
  EXPECT_EQ(text("[1.50 15e-1 1e2 1/2]"), "[1.5 1.5 100.0 1/2]");
  EXPECT_NE(text("1700000000.123456789"), text("1700000000.123456799"));
}

TEST(JepsenEdn, ParsesClojureObjectRegexAndVarLiterals) {
  const auto forms =
      ParseEdn(R"(#object[java.net.Socket 0x5e2a1b3c "x"] #"a\.\"b" #'a/b 1)");
  ASSERT_TRUE(forms.ok()) << forms.status();
  ASSERT_EQ(forms->size(), 4u);
  EXPECT_EQ((*forms)[1].text, R"(a\.\"b)");
}

TEST(JepsenEdn, WriteValueMayComeFromTheCompletionEvent) {
  EXPECT_EQ(OfEdn("{:process 0 :type :invoke :f :write :value nil}"
                  "{:process 0 :type :ok :f :write :value 3}"
                  "{:process 1 :type :invoke :f :read :value nil}"
                  "{:process 1 :type :ok :f :read :value 3}"),
            kLegal);
}

TEST(JepsenEdn, AcquireWithAPairAsItsValueIsRejected) {
  EXPECT_FALSE(
      ImportJepsenEdn("{:process 0 :type :invoke :f :acquire :value [:n1 1]}",
                      {.model = ForeignModel::kMutex})
          .ok());
}

TEST(JepsenEdn, WarnsIfTimestampsContradictTheLineOrder) {
  const auto notes = [](int time) {
    const std::string text = absl::StrCat(
        "{:process 0 :type :invoke :f :write :value 1 :time 50}"
        "{:process 1 :type :invoke :f :write :value 2 :time 30}"
        "{:process 1 :type :ok :f :write :value 2 :time ",
        time, "}");
    return CheckImportedHistory(*ImportJepsenEdn(text, {})).notes.size();
  };
  EXPECT_EQ(notes(60), 0u);
  EXPECT_EQ(notes(40), 1u);
  // The recorder wrote both events of an operation when it was answered.
  const auto history = ImportJepsenEdn(
      "{:process 0 :type :invoke :f :read :time 0.1}\n"
      "{:process 0 :type :ok :f :read :value 1 :time 0.3}\n"
      "{:process 1 :type :invoke :f :write :value 1 :time 0.2}\n"
      "{:process 1 :type :ok :f :write :value 1 :time 0.4}",
      {});
  EXPECT_TRUE(absl::StartsWith(CheckImportedHistory(*history).notes.back(),
                               "line 3 has an earlier :time than line 2"));
}

TEST(JepsenEdn, FailedCompareAndSetIsIgnored) {
  EXPECT_EQ(OfEdn("{:process 0 :type :invoke :f :cas :value [0 1]}"
                  "{:process 0 :type :fail :f :cas :value [0 1]}"),
            kNotTested);
}

TEST(JepsenEdn, OkCompletionWithAFalseResultIsRejected) {
  const auto refused = [](Slice f, Slice call, Slice answer) {
    const ForeignModel model =
        f == "acquire" ? ForeignModel::kMutex : ForeignModel::kCasRegister;
    const std::string text =
        absl::StrCat("{:process 0 :type :invoke :f :", f, " :value ", call,
                     "}{:process 0 :type :ok :f :", f, " :value ", answer, "}");
    return absl::StrContains(ErrorOf(ImportJepsenEdn(text, {.model = model})),
                             ":type :fail");
  };
  EXPECT_TRUE(refused("cas", "[1 2]", "false"));
  EXPECT_TRUE(refused("cas", "[7 [1 2]]", "[7 false]"));
  EXPECT_TRUE(refused("acquire", "nil", "false"));
  EXPECT_FALSE(refused("cas", "[true false]", "[true false]"));
  EXPECT_FALSE(refused("write", "false", "false"));
}

TEST(JepsenEdn, NilReadIsIgnoredUnlessConfiguredAsAbsent) {
  const std::string text =
      "{:process 0 :type :invoke :f :write :value 3}"
      "{:process 0 :type :ok :f :write :value 3}"
      "{:process 1 :type :invoke :f :read :value nil}"
      "{:process 1 :type :ok :f :read :value nil}";
  EXPECT_EQ(OfEdn(text), kNotTested);
  ImportOptions strict;
  strict.nil_read_is_absent = true;
  EXPECT_EQ(Verdict(ImportJepsenEdn(text, strict)), kIllegal);
  EXPECT_EQ(
      OfEdn(text + "{:process 1 :type :invoke :f :read :value nil}"
                   "{:process 1 :type :ok :f :read :value nil :found false}"),
      kIllegal);
}

// Two registers: process 0 writes 1 to the first and 2 to the second, and reads
// `saw` from the register `key`.
std::string TwoKeys(int key, int saw) {
  std::string text;
  const auto add = [&text](const char* f, int of, int value) {
    for (const char* type : {"invoke", "ok"}) {
      absl::StrAppend(&text, "{:process 0 :type :", type, " :f :", f, " :key ",
                      of, " :value ", value, "}\n");
    }
  };
  add("write", 1, 1);
  add("write", 2, 2);
  add("read", key, saw);
  return text;
}

TEST(JepsenEdn, EachKeyIsAnIndependentRegister) {
  EXPECT_EQ(OfEdn(TwoKeys(1, 1)), kLegal);
  EXPECT_EQ(OfEdn(TwoKeys(2, 2)), kLegal);
  EXPECT_EQ(OfEdn(TwoKeys(2, 1)), kIllegal);
  std::string json = TwoKeys(1, 1);
  for (const char* name : {"process", "type", "f", "key", "value"}) {
    json = absl::StrReplaceAll(json, {{absl::StrCat(":", name, " "),
                                       absl::StrCat("\"", name, "\":")}});
  }
  for (const char* word : {"invoke", "ok", "write", "read"}) {
    json = absl::StrReplaceAll(
        json, {{absl::StrCat("::", word), absl::StrCat(":\"", word, "\"")}});
  }
  json = absl::StrReplaceAll(json, {{" ", ","}});
  EXPECT_EQ(Verdict(ImportJepsenJson(json, {})), kLegal) << json;
  EXPECT_EQ(ErrorOf(ImportJepsenEdn(
                TwoKeys(1, 1) + "{:process 0 :type :invoke :f :read}", {})),
            "line 7: missing :key; other operations in the file have one");
  EXPECT_EQ(GuessFormat("INFO  jepsen.core - Worker 0 starting"), "jepsen-log");
  EXPECT_EQ(GuessFormat("{:process 0 :type :invoke :f :read :key \"a\"}"),
            "jepsen-edn");
}

TEST(JepsenEdn, EachKeyIsAnIndependentLock) {
  for (const char* other : {":key 1", ":value [1 nil]"}) {
    const std::string text =
        absl::StrCat("{:process 0 :type :invoke :f :acquire ", other,
                     "}{:process 0 :type :ok :f :acquire ", other, "}",
                     "{:process 1 :type :invoke :f :acquire KEY}",
                     "{:process 1 :type :ok :f :acquire KEY}");
    const std::string another = absl::StrReplaceAll(other, {{"1", "2"}});
    const auto lock = [&text](const std::string& key) {
      return OfEdn(absl::StrReplaceAll(text, {{"KEY", key}}),
                   ForeignModel::kMutex);
    };
    EXPECT_EQ(lock(another), kNotTested);
    EXPECT_EQ(lock(other), kIllegal);
  }
}

TEST(JepsenEdn, TransactionsWithDifferentKeyFieldsAreIndependent) {
  const auto text = [](const char* key) {
    return absl::StrCat(
        "{:process 0 :type :invoke :f :txn :key 1 :value [[:write :x 1]]}"
        "{:process 0 :type :ok :f :txn :key 1 :value [[:write :x 1]]}"
        "{:process 0 :type :invoke :f :txn :key ",
        key, " :value [[:read :x nil]]}{:process 0 :type :ok :f :txn :key ",
        key, " :value [[:read :x 0]]}");
  };
  const ImportOptions zero{.model = ForeignModel::kMultiRegister,
                           .initial_value = "0"};
  EXPECT_EQ(Verdict(ImportJepsenEdn(text("2"), zero)), kLegal);
  EXPECT_EQ(Verdict(ImportJepsenEdn(text("1"), zero)), kIllegal);
}

TEST(UntestedChecks, ImportedHistoryNeedsBothReadsAndWritesToPass) {
  const std::string write =
      "{:process 0 :type :invoke :f :write :value 3}"
      "{:process 0 :type :ok :f :write :value 3}";
  const std::string read =
      "{:process 0 :type :invoke :f :read :value nil}"
      "{:process 0 :type :ok :f :read :value 3}";
  EXPECT_EQ(OfEdn(write), kNotTested);
  EXPECT_EQ(Verdict(ImportJepsenEdn(read, {.initial_value = "3"})), kNotTested);
  EXPECT_EQ(OfEdn(write + read), kLegal);
  EXPECT_EQ(OfEdn(read), kIllegal);
}

TEST(JepsenEdn, DetectsIndependentKeyValueTuples) {
  const std::string write =
      "{:process 0 :type :invoke :f :write :value [7 3]}"
      "{:process 0 :type :ok :f :write :value [7 3]}"
      "{:process 0 :type :invoke :f :cas :value [7 [3 4]]}"
      "{:process 0 :type :ok :f :cas :value [7 [3 4]]}"
      "{:process 1 :type :invoke :f :read :value [KEY nil]}"
      "{:process 1 :type :ok :f :read :value [KEY 4]}";
  const auto with = [&write](const std::string& key) {
    std::string text = write;
    while (text.find("KEY") != std::string::npos) {
      text.replace(text.find("KEY"), 3, key);
    }
    return text;
  };
  EXPECT_EQ(OfEdn(with("7")), kLegal);
  EXPECT_EQ(OfEdn(with("8")), kIllegal);
}

TEST(JepsenEdn, IndeterminateWriteMayTakeEffectLateOrNever) {
  const std::string text =
      "{:process 0 :type :invoke :f :write :value 3}"
      "{:process 0 :type :info :f :write :value :timeout}"
      "{:process 1 :type :invoke :f :read :value nil}"
      "{:process 1 :type :ok :f :read :value 0}"
      "{:process 1 :type :invoke :f :read :value nil}"
      "{:process 1 :type :ok :f :read :value 3}";
  const ImportOptions zero{.initial_value = "0"};
  EXPECT_EQ(Verdict(ImportJepsenEdn(text, zero)), kLegal);
  EXPECT_EQ(
      Verdict(ImportJepsenEdn(text + "{:process 1 :type :invoke :f :read}"
                                     "{:process 1 :type :ok :f :read :value 0}",
                              zero)),
      kIllegal);
}

TEST(JepsenEdn, MutexMustHaveAtMostOneHolder) {
  const std::string text =
      "{:process 0 :type :invoke :f :acquire}"
      "{:process 0 :type :ok :f :acquire}";
  EXPECT_EQ(OfEdn(text, ForeignModel::kMutex), kNotTested);
  EXPECT_EQ(OfEdn(text +
                      "{:process 0 :type :invoke :f :release}"
                      "{:process 0 :type :ok :f :release}" +
                      text,
                  ForeignModel::kMutex),
            kLegal);
  EXPECT_EQ(OfEdn(text + "{:process 1 :type :invoke :f :acquire}"
                         "{:process 1 :type :ok :f :acquire}",
                  ForeignModel::kMutex),
            kIllegal);
}

TEST(JepsenEdn, MultiRegisterTransactionsMustBeAtomic) {
  const auto text = [](const char* y) {
    return std::string(
               "{:process 0 :type :invoke :f :txn :value [[:write :x 1] "
               "[:write :y 1]]}"
               "{:process 0 :type :ok :f :txn :value [[:write :x 1] [:write "
               ":y 1]]}"
               "{:process 1 :type :invoke :f :txn :value [[:read :x nil] "
               "[:read :y nil]]}"
               "{:process 1 :type :ok :f :txn :value [[:read :x 1] [:read "
               ":y ") +
           y + "]]}";
  };
  EXPECT_EQ(OfEdn(text("1"), ForeignModel::kMultiRegister), kLegal);
  EXPECT_EQ(OfEdn(text("0"), ForeignModel::kMultiRegister), kIllegal);
}

TEST(JepsenEdn, ErrorsIncludeTheLineNumber) {
  const auto error = [](const std::string& text) {
    return ErrorOf(ImportJepsenEdn(text, {}));
  };
  EXPECT_EQ(error("\n{:process 0 :type :invoke :f :write"),
            "line 2: missing '}' for the form that starts at line 2");
  EXPECT_EQ(error("{:process 0 :type :invoke :f :append :value 1}"),
            "line 1: :f :append is not an operation of model cas-register");
  EXPECT_EQ(error("\n\n{:process 0 :type :ok :f :write :value 1}"),
            "line 3: process 0 has a completion without an invocation; every "
            "operation requires an :invoke event");
  EXPECT_EQ(error("{:process 0 :type :invoke :f :cas :value 1}"),
            "line 1: cas requires :value [old new]");
  EXPECT_EQ(error("{:process 0 :type :maybe :f :cas}"),
            "line 1: :type must be :invoke, :ok, :fail or :info");
  EXPECT_EQ(error("{:type :ok}"), "line 1: missing :process (the client ID)");
  EXPECT_EQ(error("17"), "line 1: expected a map {:process ...}");
  EXPECT_EQ(error("{:process 0 :type :invoke :f :read}\n"
                  "{:process 0 :type :invoke :f :read}"),
            "line 2: process 0 invokes an operation while its call at line 1 "
            "is still pending");
}

TEST(JepsenEdn, InitialRegisterValueIsNilUnlessConfigured) {
  const std::string text =
      "{:process 1 :type :invoke :f :read :value nil}"
      "{:process 1 :type :ok :f :read :value 0}";
  EXPECT_EQ(OfEdn(text), kIllegal);
  EXPECT_EQ(Verdict(ImportJepsenEdn(text, {.initial_value = "0"})), kNotTested);
}

TEST(Import, WriteInvokedWithNilCausesNoFalseViolation) {
  EXPECT_EQ(Verdict(ImportJepsenLog("INFO  jepsen.util - 0 :invoke :write nil\n"
                                    "INFO  jepsen.util - 0 :ok :write 3\n"
                                    "INFO  jepsen.util - 0 :invoke :read nil\n"
                                    "INFO  jepsen.util - 0 :ok :read 3\n",
                                    {})),
            kLegal);
  const std::string put = R"({:process 0 :type :invoke :f :put :key "k"}
                             {:process 0 :type :ok :f :put :key "k" :value )";
  EXPECT_TRUE(ImportPorcupineKv(put + "nil}", {}).ok());
  EXPECT_FALSE(ImportPorcupineKv(put + "\"a\"}", {}).ok());
}

TEST(JepsenEdn, AcceptsNonNumericProcessIds) {
  const auto history = ImportJepsenEdn(
      "{:process :nemesis :type :info :f :start-partition :value [:n1]}"
      "{:process :a :type :invoke :f :write :value 1}"
      "{:process \"b\" :type :invoke :f :write :value 2}"
      "{:process :a :type :ok :f :write :value 1}"
      "{:process \"b\" :type :fail :f :write :value 2}",
      {});
  ASSERT_TRUE(history.ok()) << history.status();
  EXPECT_EQ(history->ops.size(), 1u);
  EXPECT_EQ(history->skipped_ops.failed, 1u);
  ASSERT_EQ(history->nemesis.size(), 1u);
  EXPECT_EQ(history->nemesis[0].name, "start-partition");
  EXPECT_EQ(history->nemesis[0].detail, "[:n1]");
}

TEST(JepsenEdn, ARegisterMayHoldPairs) {
  EXPECT_EQ(OfEdn("{:process 0 :type :invoke :f :write :value [1 2]}"
                  "{:process 0 :type :ok :f :write :value [1 2]}"
                  "{:process 0 :type :invoke :f :read :value nil}"
                  "{:process 0 :type :ok :f :read :value [2 2]}"),
            kIllegal);
}

TEST(JepsenJson, ParsesEventsFromJsonLinesOrAnArray) {
  const auto text = [](const char* saw, const char* between) {
    return absl::StrCat(
        "{\"process\": 0, \"type\": \"invoke\", \"f\": \"write\", "
        "\"value\": 3}",
        between,
        "{\"process\": 0, \"type\": \"ok\", \"f\": \"write\", \"value\": 3}",
        between,
        "{\"process\": 1, \"type\": \"invoke\", \"f\": \"read\", \"value\": "
        "null}",
        between, "{\"process\": 1, \"type\": \"ok\", \"f\": \"read\", ",
        "\"value\": ", saw, "}");
  };
  EXPECT_EQ(Verdict(ImportJepsenJson(text("3", "\n"), {})), kLegal);
  EXPECT_EQ(Verdict(ImportJepsenJson(text("4", "\n"), {})), kIllegal);
  EXPECT_EQ(Verdict(ImportJepsenJson("[" + text("3", ",") + "]", {})), kLegal);
  EXPECT_FALSE(ImportJepsenJson("{\"process\" 0}", {}).ok());
  EXPECT_EQ(GuessFormat(text("3", "\n")), "jepsen-json");
}

TEST(JepsenJson, NullEqualsNilAndIntegersEqualWholeFloats) {
  EXPECT_EQ(
      Verdict(ImportJepsenJson(
          R"({"process": 0, "type": "invoke", "f": "cas", "value": [null, 1]}
         {"process": 0, "type": "ok", "f": "cas"}
         {"process": 0, "type": "invoke", "f": "read"}
         {"process": 0, "type": "ok", "f": "read", "value": 1.0})",
          {.initial_value = "null"})),
      kLegal);
}

TEST(JepsenJson, AllNotationsOfAWholeNumberAreEqual) {
  EXPECT_EQ(Verdict(ImportJepsenJson(
                R"({"process": 0, "type": "invoke", "f": "read"}
         {"process": 0, "type": "ok", "f": "read", "value": 0.0}
         {"process": 0, "type": "invoke", "f": "write", "value": 100.0}
         {"process": 0, "type": "ok", "f": "write"}
         {"process": 0, "type": "invoke", "f": "read"}
         {"process": 0, "type": "ok", "f": "read", "value": 1e2})",
                {.initial_value = "0.0"})),
            kLegal);
}

TEST(UnpackHistoryFile, StripsABomAndReportsUtf16OrCorruptArchives) {
  const auto error = [](const std::string& bytes) {
    return std::string(UnpackHistory(bytes).status().message());
  };
  EXPECT_EQ(*UnpackHistory("\xef\xbb\xbf{}"), "{}");
  EXPECT_NE(error(std::string("\xff\xfe{\0", 4)).find("UTF-16"),
            std::string::npos);
  EXPECT_NE(error(std::string("{\0:\0p\0", 6)).find("UTF-16"),
            std::string::npos);
  EXPECT_NE(error("\x1f\x8b rubbish").find("corrupt"), std::string::npos);
  EXPECT_NE(error("\x28\xb5\x2f\xfd rubbish").find("corrupt"),
            std::string::npos);
}

TEST(PrintableText, EscapesTerminalControlCharacters) {
  EXPECT_EQ(PrintableText("a\x1b[31m\n\xc2\x9b\xe2\x80\xae\xff\xc3\xa9"),
            "a\\x1b[31m\\x0a\\x9b\\u202e\\xff\xc3\xa9");
}

TEST(JepsenEdn, DeepNestingIsRejectedWithoutStackOverflow) {
  for (const char* open : {"[", "{:a ", "#_ ", "#t ", "#{"}) {
    std::string text;
    for (int i = 0; i < 100000; ++i) text += open;
    EXPECT_FALSE(ParseEdn(text).ok()) << open;
  }
}

TEST(JepsenLog, FailedCompareAndSetImpliesADifferentValue) {
  EXPECT_EQ(Log("0 :invoke :write 1\n0 :ok :write 1\n"
                "1 :invoke :cas [1 2]\n1 :fail :cas [1 2]"),
            kIllegal);
  EXPECT_EQ(Log("0 :invoke :write 1\n0 :ok :write 1\n"
                "1 :invoke :cas [3 2]\n1 :fail :cas [3 2]"),
            kLegal);
}

TEST(JepsenLog, CompareAndSetThatFailedWithAnErrorIsIgnored) {
  for (const char* error : {"[1 2] :connection-refused", ":no-leader"}) {
    EXPECT_EQ(Log(absl::StrCat("0 :invoke :write 1\n0 :ok :write 1\n"
                               "0 :invoke :read nil\n0 :ok :read 1\n"
                               "1 :invoke :cas [1 2]\n1 :fail :cas ",
                               error)),
              kLegal);
  }
}

TEST(JepsenLog, TimedOutWritesAreUnknownAndFailedReadsAreIgnored) {
  EXPECT_EQ(Log("0 :invoke :write 1\n0 :info :write :timed-out\n"
                "1 :invoke :read nil\n1 :fail :read :timed-out\n"
                "1 :invoke :read nil\n1 :ok :read nil\n"
                "1 :invoke :read nil\n1 :ok :read 1"),
            kLegal);
}

TEST(JepsenLog, PossiblyTruncatedLastLineIsRejected) {
  const std::string text =
      "INFO  jepsen.util - 0 :invoke :write 12\n"
      "INFO  jepsen.util - 1 :invoke :read nil\n"
      "INFO  jepsen.util - 1 :ok :read 1";
  EXPECT_FALSE(ImportJepsenLog(text, {}).ok());
  EXPECT_EQ(Verdict(ImportJepsenLog(text + "\n", {})), kIllegal);
  EXPECT_EQ(Verdict(ImportJepsenLog(text + "2", {})), kLegal);
  EXPECT_TRUE(
      ImportJepsenLog(text + "2\nINFO  jepsen.core - tests: 1", {}).ok());
}

TEST(JepsenLog, ErrorsIncludeTheLineNumber) {
  const auto error = [](const std::string& text) {
    return ErrorOf(ImportJepsenLog(text, {}));
  };
  EXPECT_EQ(error("0\t:invoke\t:read\tnil\nrubbish\n"),
            "line 2: neither an operation nor a Jepsen log line");
  EXPECT_EQ(error("INFO  jepsen.util - x\t:ok\t:read\t1"),
            "line 1: the process is not a number");
  EXPECT_EQ(error("INFO  jepsen.util - :client\t:ok\t:read\t1"),
            "line 1: the process is not a number");
  EXPECT_TRUE(absl::StrContains(error("INFO  jepsen.util - 0 :ok :cas false"),
                                "use :type :fail"));
  EXPECT_EQ(error("INFO  jepsen.util - 1\t:invoke\t:steal\t1"),
            "line 1: :f :steal is not an operation of model cas-register");
  EXPECT_EQ(error("INFO  jepsen.util - 1\t:invoke\t:write\t[}"),
            "line 1: invalid value [}");
}

TEST(PorcupineKv, AppendsConcatenate) {
  const auto text = [](const char* saw) {
    return std::string(
               "{:process 0, :type :invoke, :f :append, :key \"k\", :value "
               "\"a\"}\n"
               "{:process 0, :type :ok, :f :append, :key \"k\", :value "
               "\"a\"}\n"
               "{:process 0, :type :invoke, :f :append, :key \"k\", :value "
               "\"b\"}\n"
               "{:process 0, :type :ok, :f :append, :key \"k\", :value "
               "\"b\"}\n"
               "{:process 0, :type :invoke, :f :get, :key \"k\", :value "
               "\"\"}\n"
               "{:process 0, :type :ok, :f :get, :key \"k\", :value \"") +
           saw + "\"}\n";
  };
  EXPECT_EQ(Verdict(ImportPorcupineKv(text("ab"))), kLegal);
  EXPECT_EQ(Verdict(ImportPorcupineKv(text("ba"))), kIllegal);
  EXPECT_EQ(Verdict(ImportPorcupineKv(text(""))), kIllegal);
  EXPECT_EQ(Verdict(ImportPorcupineKv(text("nil"))), kIllegal);
}

TEST(Importers, AnEmptyFileIsAnEmptyHistory) {
  EXPECT_EQ(OfEdn(""), kNotTested);
  EXPECT_EQ(OfEdn("[]"), kNotTested);
  EXPECT_EQ(Log(""), kNotTested);
  EXPECT_EQ(Verdict(ImportPorcupineKv("")), kNotTested);
}

TEST(JsonReader, AcceptsValidJsonAndRejectsInvalidJson) {
  for (const char* good :
       {"0", "-12", "1.5e3", "\"\\u00e9\\ud83d\\ude00\"", "[1,{\"a\":null}]",
        " { } ", "18446744073709551615"}) {
    EXPECT_TRUE(ParseJson(good).ok()) << good;
  }
  for (const char* bad :
       {"", "01", "1.", "[1,]", "{\"a\":1,\"a\":2}", "\"\\ud800\"", "tru",
        "nul", "1 2", "\"\x01\"", "\"\xff\"", "{a:1}", "[", "\"", "-"}) {
    EXPECT_FALSE(ParseJson(bad).ok()) << bad;
  }
  EXPECT_FALSE(ParseJson(std::string(100000, '[')).ok());
}

TEST(JsonReader, ParsesTheFullInt64Range) {
  std::int64_t number = 0;
  for (const std::int64_t wanted : {INT64_MIN, std::int64_t{-1}, INT64_MAX}) {
    EXPECT_TRUE(ParseJson(std::to_string(wanted))->GetInt(&number));
    EXPECT_EQ(number, wanted);
  }
  EXPECT_FALSE(ParseJson("-9223372036854775809")->GetInt(&number));
  EXPECT_FALSE(ParseJson("9223372036854775808")->GetInt(&number));
}

// Real files with random damage. No reader may crash, and every accepted
// history can be checked. This runs in every build, unlike the fuzzers.
TEST(Importers, CorruptFilesNeverCrash) {
  const std::string seeds[] = {
      "{:process 0, :type :invoke, :f :append, :key \"k\", :value \"a\"}\n"
      "{:process 0, :type :ok, :f :append, :key \"k\", :value \"a\"}\n",
      "[{:process 0 :type :invoke :f :cas :value [1 2] :time 12N}\n"
      " {:process 0 :type :info :f :cas :value [1 2] :error #{:a \\b}}]",
      "INFO  jepsen.util - 0\t:invoke\t:write\t1\n"
      "INFO  jepsen.util - 0\t:ok\t:write\t1\n",
      "{\"format\":\"wringer-history-1\"}\n"
      "{\"op\":1,\"client\":1,\"kind\":\"put\",\"key\":\"k\",\"call\":[1,1],"
      "\"outcome\":\"ok\",\"return\":[2,2],\"value\":\"00000000000000ff\"}\n"
      "{\"final\":true,\"healed\":1,\"limit\":2}\n"
      "{\"replica\":\"n1\",\"applied\":3,\"reachable\":true,"
      "\"authoritative\":true}\n"};
  std::mt19937_64 rng(5);
  for (int round = 0; round < 20000; ++round) {
    std::string text = seeds[rng() % 4];
    for (std::uint64_t n = 1 + rng() % 4; n > 0 && !text.empty(); --n) {
      const std::size_t at = rng() % text.size();
      switch (rng() % 4) {
        case 0:
          text[at] = static_cast<char>(rng() % 256);
          break;
        case 1:
          text.erase(at, 1 + rng() % 8);
          break;
        case 2:
          text.insert(at, text.substr(rng() % text.size(), rng() % 16));
          break;
        default:
          text.resize(at);
      }
    }
    for (const ForeignModel model :
         {ForeignModel::kCasRegister, ForeignModel::kMultiRegister,
          ForeignModel::kMutex, ForeignModel::kKv}) {
      const auto history = ImportJepsenEdn(text, {.model = model});
      if (history.ok()) CheckForeign(*history, {.steps = 10000});
    }
    const auto log = ImportJepsenLog(text, {});
    if (log.ok()) CheckForeign(*log, {.steps = 10000});
    if (ReadJsonl(text).ok()) SUCCEED();
  }
}

}  // namespace
}  // namespace wringer::reports
