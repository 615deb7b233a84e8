"""Every check of tests/lint finds a planted violation, and only that.

Each test copies the real tables into a small clean tree, sees the check pass
there, plants one violation and sees it named.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import cpp_outline
import lint_util

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts/lib"))
from required_tools import needs

HEADER = """// What it is.
#ifndef WR_ENGINE_BASE_A_H_
#define WR_ENGINE_BASE_A_H_
#endif  // WR_ENGINE_BASE_A_H_
"""

CLEAN = {
    "CMakeLists.txt": "add_subdirectory(engine/base)\n",
    "engine/base/CMakeLists.txt": "wringer_library(engine_base SOURCES a.cc "
                                  "HEADERS a.h)\n",
    "engine/base/a.h": HEADER,
    "engine/base/a.cc": '#include "engine/base/a.h"\n\n#include <vector>\n',
    "engine/base/marks.def": "",
    "engine/base/mutants.def": "",
    "tests/notes.txt": "\n" * 10,
    "scenarios/smoke/a.toml": "# Shows a put.\nformat = 1\n",
    ".clang-format": "BasedOnStyle: Google\n",
    "tests/lint/budget.toml": """
[limit]
file_lines = 40
node_lines = 30
function_lines = 10
assertions = { "engine/wal" = 50 }
test_lines = 50
""",
}


class Tree:
    """A small project in a directory of its own."""

    def __init__(self, folder):
        self.root = pathlib.Path(folder)
        for name in ("layers.toml", "banned.toml", "symbols.toml"):
            target = self.root / "tests/lint" / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(lint_util.HERE / name, target)
        self.forget_exceptions()
        for path, text in CLEAN.items():
            self.write(path, text)

    def forget_exceptions(self):
        """The real exceptions name files that this tree does not have."""
        path = self.root / "tests/lint/banned.toml"
        path.write_text(path.read_text().split("[[exception]]")[0])

    def write(self, path, text):
        path = self.root / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def append(self, path, text):
        self.write(path, (self.root / path).read_text() + text)

    def check(self, name, *arguments, **environment):
        """(exit code, output) of one check on this tree."""
        done = subprocess.run(
            [sys.executable, str(lint_util.HERE / f"check_{name}.py"),
             "--root", str(self.root), *arguments],
            capture_output=True, text=True, check=False,
            env={**os.environ, **environment})
        return done.returncode, done.stdout + done.stderr


class LintTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.tree = Tree(folder.name)

    def expect_clean(self, check):
        code, output = self.tree.check(check)
        self.assertEqual(code, 0, output)

    def expect_finding(self, check, *words):
        code, output = self.tree.check(check)
        self.assertEqual(code, 1, output)
        self.assertIn("FAIL: 1 findings", output)
        for word in words:
            self.assertIn(word, output)


class Layers(LintTest):
    def plant(self, path, include):
        self.expect_clean("layers")
        if not (self.tree.root / path).exists():
            self.tree.write(path, "")
        self.tree.append(path, f"#include {include}\n")

    def test_engine_may_not_include_sim_headers(self):
        self.tree.write("sim/world/core/world.h", "")
        self.plant("engine/base/a.cc", '"sim/world/core/world.h"')
        self.expect_finding("layers", "engine/base/a.cc:4",
                            '"sim/world/core/world.h"')

    def test_replication_protocols_may_not_include_env_headers(self):
        self.tree.write("engine/env/clock.h", "")
        self.plant("engine/replication/primary_backup/a.h",
                   '"engine/env/clock.h"')
        self.expect_finding("layers", "engine/env/clock.h")

    def test_reports_may_not_include_engine_headers(self):
        self.plant("reports/history/a.h", '"engine/base/a.h"')
        self.expect_finding("layers", "it may see nothing of ours")

    def test_sim_directory_may_not_include_a_higher_layer(self):
        self.tree.write("sim/triage/shrink/a.h", "")
        self.tree.write("sim/explain/report/a.h", '#include "sim/triage/shrink/a.h"\n')
        self.plant("sim/triage/a.cc", '"sim/explain/report/a.h"')
        self.expect_finding("layers", "sim/triage/a.cc:1", "sim/explain comes after sim/triage")

    def test_sim_directory_missing_from_the_layer_order_is_reported(self):
        self.tree.write("sim/other/a.h", "")
        self.expect_finding("layers", "sim/other: ", "sim_order")

    def test_only_the_kv_system_and_its_commands_may_include_database_headers(self):
        for header in "engine/node/node.h", "sim/systems/kv/run/a.h":
            self.tree.write(header, "")
            for path in "sim/systems/kv/cluster/a.cc", "sim/cli/query/a.cc":
                self.tree.write(path, f'#include "{header}"\n')
            for path in "sim/systems/programs/a.cc", "sim/cli/campaign/a.cc":
                self.plant(path, f'"{header}"')
                self.expect_finding("layers", f"{path}:1")
                self.tree.write(path, "")

    def test_storage_engines_may_not_include_each_other(self):
        self.tree.write("engine/storage/memory/a.h", "")
        self.plant("engine/storage/other/a.h", '"engine/storage/memory/a.h"')
        self.expect_finding("layers", "engine/storage/other/a.h:1")

    def test_include_path_must_be_relative_to_the_repository_root(self):
        self.plant("engine/base/a.cc", '"a.h"')
        self.expect_finding("layers", 'no "a.h" at the top')

    def test_third_party_header_is_allowed_only_in_listed_directories(self):
        self.tree.write("engine/settings/a.cc", "#include <toml++/toml.h>\n")
        self.plant("engine/base/a.cc", "<toml++/toml.h>")
        self.expect_finding("layers", "engine/base/a.cc:4", "engine/settings")

    def test_os_headers_are_restricted_like_third_party_headers(self):
        self.plant("engine/base/a.cc", "<unistd.h>")
        self.expect_finding("layers", "<unistd.h>")

    def test_directory_missing_from_the_layer_table_is_reported(self):
        self.expect_clean("layers")
        self.tree.write("engine/wal/deeper/a.h", "")
        self.expect_finding("layers", "engine/wal/deeper: no row")

    def test_only_the_factory_may_include_implementation_headers(self):
        self.tree.write("engine/replication/single/single.h", "")
        self.plant("engine/replication/factory.cc",
                   '"engine/replication/single/single.h"')
        self.expect_clean("layers")
        self.tree.write("engine/replication/replicator.h",
                        '#include "engine/replication/single/single.h"\n')
        self.expect_finding("layers", "engine/replication/replicator.h:1")

    def test_dependency_cycle_between_directories_is_reported(self):
        table = "tests/lint/layers.toml"
        self.tree.append(table, '[[layer]]\nfolder = "engine/a"\nmay = ["engine/b"]\n'
                         '[[layer]]\nfolder = "engine/b"\nmay = ["engine/a"]\n')
        self.tree.write("engine/b/b.h", "")
        self.tree.write("engine/a/a.h", '#include "engine/b/b.h"\n')
        self.plant("engine/b/b.cc", '"engine/a/a.h"')
        self.expect_finding("layers", "engine/a -> engine/b -> engine/a")

    def test_commented_out_include_is_ignored(self):
        self.tree.append("engine/base/a.cc", '// #include "sim/world/core/x.h"\n')
        self.expect_clean("layers")


class Banned(LintTest):
    # One line of code for every id of banned.toml and every shape.
    PLANTS = {
        "wall-clock": "auto t = std::chrono::steady_clock::now();",
        "unkeyed-random": "std::uniform_int_distribution<int> d(1, 6);",
        "threads": "std::mutex m;",
        "environment": 'const char* s = getenv("HOME");',
        "real-files": 'std::ofstream out("x");',
        "real-output": 'std::cout << "x";',
        "hash-order": "std::unordered_map<int, int> m;",
        "hash-value": "std::size_t h = std::hash<int>()(1);",
        "pointer-order": "std::map<const Node*, int> m;",
        "library-size": "bool full = bytes + text.capacity() > most;",
        "floating-point": "double d = 0.5;",
        "static-state": "static int counter = 0;",
        "assert": "assert(x);",
        "exceptions": "throw x;",
        "memory-image": "bool b = memcmp(&a, &c, 8) == 0;",
        "pointer-print": 'absl::StrFormat("%p", x);',
        "hash-iteration": "absl::flat_hash_map<int, int> m;\n"
                          "void F() { for (auto& [k, v] : m) Use(k, v); }",
        "two-draws": "F(r.Below(2), r.Below(3));",
        "unflushed-writer": "  Writer w(&s);\n  w.U8(1);\n  return s;",
        "unfinished": "// TO" "DO: finish",
    }

    def test_every_banned_pattern_is_reported(self):
        for word, code in self.PLANTS.items():
            with self.subTest(word=word):
                self.expect_clean("banned")
                self.tree.write("engine/base/a.cc", f"// A file.\n{code}\n")
                self.expect_finding("banned", "engine/base/a.cc:", f"[{word}]")
                self.tree.write("engine/base/a.cc", CLEAN["engine/base/a.cc"])

    def test_every_banned_pattern_has_a_test_case(self):
        table = lint_util.load_table(lint_util.HERE.parent.parent, "banned.toml")
        # The tests below plant these.
        elsewhere = {"catch-all", "instruction-set", "own-run", "switched-off-test"}
        self.assertEqual({w["id"] for w in table["word"]} - elsewhere,
                         self.PLANTS.keys() - {"pointer-print", "two-draws",
                                               "hash-iteration"})

    def test_code_that_only_resembles_banned_patterns_passes(self):
        self.tree.write("engine/base/a.cc", """// steady_clock, rand() here.
static constexpr int kLimit = 1;
inline constexpr Slice kName = "std::mutex";
inline bool operator==(A a, B b) { return true; }
static Lsn Next(Lsn lsn);
static Result Make() { return {}; }
Nanos runtime(Nanos t) { return time_of(t) + 1'000'000; }
absl::flat_hash_map<int, int> table;
bool F() { return table.find(3) != table.end(); }
void G() { const auto a = r.Below(2); Use(a, r.Below(3)); }
void H() { for (int x : sorted) { Use(clock_->time()); } }
""")
        self.expect_clean("banned")

    def test_iteration_over_a_hash_set_declared_in_the_header_is_reported(self):
        self.tree.append("engine/base/a.h",
                         "struct S { absl::flat_hash_set<Id> seen_; };\n")
        self.tree.append("engine/base/a.cc",
                         "void S::F() { for (Id id : seen_) Use(id); }\n")
        self.expect_finding("banned", "engine/base/a.cc:4", "seen_")

    def test_disabled_test_is_reported(self):
        self.tree.write("tests/a_test.cc", "TEST(A, DIS" "ABLED_B) {}\n")
        self.expect_finding("banned", "switched-off-test")

    def test_catch_all_exception_handler_is_reported(self):
        self.tree.append("engine/base/a.cc", "x catch (...) {}\n")
        code, output = self.tree.check("banned")
        self.assertEqual(code, 1)
        self.assertIn("[catch-all]", output)

    def test_cli_code_may_not_call_the_simulator_run_function_directly(self):
        self.tree.write("sim/cli/a.cc", "int Run(const Flags& f) { return Command(f).Run(); }\n")
        self.expect_clean("banned")
        for code in "auto r = sim::Run(s, o);", "return Run(*s, o);":
            self.tree.write("sim/cli/a.cc", code)
            self.expect_finding("banned", "[own-run]")

    def test_only_the_cpu_module_may_use_cpu_register_types(self):
        self.tree.write("sim/linux/cpu/a.cc", "user_regs_struct registers;\n")
        self.expect_clean("banned")
        self.tree.write("sim/linux/host/a.cc", "user_regs_struct registers;\n")
        self.expect_finding("banned", "[instruction-set]")

    def test_exemption_suppresses_a_finding_and_unused_exemption_is_an_error(self):
        self.tree.append("engine/base/a.cc", "std::mutex m;\n")
        self.tree.append("tests/lint/banned.toml",
                         '[[exception]]\nfile = "engine/base/a.cc"\n'
                         'id = "threads"\nwhy = "a test"\n')
        self.expect_clean("banned")
        self.tree.write("engine/base/a.cc", "")
        self.expect_finding("banned", "waives nothing")


class Budget(LintTest):
    def over(self, what, now):
        self.tree.append("tests/lint/budget.toml", f'[[over]]\nwhat = "{what}"'
                         f'\nnow = {now}\nwhy = "a test"\n')

    def test_file_over_the_line_limit_is_reported(self):
        self.expect_clean("budget")
        self.tree.write("tests/long_test.cc", "\n" * 41)
        self.expect_finding("budget", "tests/long_test.cc", "41 lines")

    def test_replica_cc_has_a_separate_line_limit(self):
        self.tree.write("engine/replica/replica.cc", "\n" * 31)
        self.tree.write("tests/more.txt", "\n" * 30)
        self.expect_finding("budget", "engine/replica/replica.cc", "limit is 30")

    def test_function_over_the_line_limit_is_reported(self):
        self.tree.write("tests/a_test.cc",
                        "TEST(A, Grows) {\n" + "  X();\n" * 10 + "}\n")
        self.expect_finding("budget", "a_test.cc:1", "TEST(A, Grows)",
                            "12 lines in one function")

    def test_size_exemption_must_match_the_current_file_length(self):
        self.over("tests/long_test.cc", 42)
        self.tree.write("tests/long_test.cc", "\n" * 42)
        self.expect_clean("budget")
        self.tree.write("tests/long_test.cc", "\n" * 43)
        self.expect_finding("budget", "grew from 42 to 43")
        self.tree.write("tests/long_test.cc", "\n" * 41)
        self.expect_finding("budget", "lower its row")
        self.tree.write("tests/long_test.cc", "\n" * 40)
        self.expect_finding("budget", "delete its row")
        (self.tree.root / "tests/long_test.cc").unlink()
        self.expect_finding("budget", "nothing is called")

    def test_header_without_an_opening_comment_is_reported(self):
        self.tree.write("engine/base/a.h", HEADER.split("\n", 1)[1])
        self.expect_finding("budget", "opens with a comment")

    def test_wrong_include_guard_is_reported(self):
        self.tree.write("engine/base/a.h", HEADER.replace("_A_H_", "_B_H_"))
        self.expect_finding("budget", "WR_ENGINE_BASE_A_H_")

    def test_wal_code_without_assertions_is_reported(self):
        body = "int F(int x) {\n  ++x;\n  return x;\n}\n"
        self.tree.write("engine/wal/a.cc", body.replace("++x", "WR_CHECK(x)"))
        self.expect_clean("budget")
        self.tree.write("engine/wal/a.cc", body)
        self.expect_finding("budget", "engine/wal: 0 assertions")

    def test_too_low_ratio_of_test_lines_to_code_lines_is_reported(self):
        self.expect_clean("budget")
        budget = CLEAN["tests/lint/budget.toml"]
        self.tree.write("tests/lint/budget.toml",
                        budget.replace("test_lines = 50", "test_lines = 99999"))
        self.expect_finding("budget", "lines of tests for")


class Build(LintTest):
    def test_source_file_in_no_cmake_target_is_reported(self):
        self.expect_clean("build")
        self.tree.write("tests/forgotten_test.cc", "")
        self.expect_finding("build", "tests/forgotten_test.cc", "no target")

    def test_commented_out_cmake_target_is_ignored(self):
        self.tree.write("tests/CMakeLists.txt", "# wringer_test(a_test.cc)\n")
        self.tree.append("CMakeLists.txt", "add_subdirectory(tests)\n")
        self.tree.write("tests/a_test.cc", "")
        self.expect_finding("build", "tests/a_test.cc")

    def test_sources_listed_in_a_cmake_foreach_are_recognized(self):
        self.tree.write("tests/CMakeLists.txt",
                        "foreach(part IN ITEMS a b)\n"
                        "  wringer_test(x_${part} SOURCES ${part}_test.cc)\n"
                        "endforeach()\n")
        self.tree.append("CMakeLists.txt", "add_subdirectory(tests)\n")
        for name in "abc":
            self.tree.write(f"tests/{name}_test.cc", "")
        self.expect_finding("build", "tests/c_test.cc")

    def test_directory_without_add_subdirectory_is_reported(self):
        self.tree.write("tests/CMakeLists.txt", "")
        self.expect_finding("build", "no add_subdirectory leads here")

    def test_unused_test_data_is_reported(self):
        self.tree.write("tests/testdata/wal/torn.txt", "")
        self.expect_finding("build", "tests/testdata/wal", "nothing reads it")

    def test_unused_coverage_probe_is_reported(self):
        self.tree.write("engine/base/marks.def",
                        '// WR_MARK_DEF(id)\nWR_MARK_DEF(kTorn, "t", "a")\n')
        self.expect_finding("build", "marks.def:2", "kTorn")
        self.tree.append("engine/base/a.cc", "WR_MARK(kTorn);\n")
        self.expect_clean("build")

    def test_header_that_no_source_includes_first_is_reported(self):
        self.expect_clean("build")
        self.tree.write("engine/base/a.cc",
                        '#include <vector>\n\n#include "engine/base/a.h"\n')
        self.expect_finding("build", "engine/base/a.cc:1", "compiles alone")

    def test_scenario_without_a_description_comment_is_reported(self):
        self.tree.write("scenarios/smoke/a.toml",
                        "#:schema x.json\nformat = 1\n")
        self.expect_finding("build", "scenarios/smoke/a.toml:1")


class Citations(LintTest):
    def setUp(self):
        super().setUp()
        # The real tables cite files that this tree does not have.
        shutil.rmtree(self.tree.root / "tests/lint")

    def test_references_to_existing_files_and_sections_pass(self):
        self.tree.write("engine/base/README.md", "# The format\n\n## 2.1 Ids\n"
                        "See `engine/base/*.h`, base/a.h, engine/base/.\n")
        self.tree.append("engine/base/a.cc", """// README.md 2.1, a.h, engine/base/a:
// PostgreSQL, Raft (section 5.4.2), UTF-16, n/a.
const char* s = "gone.md";
""")
        self.tree.write("CHANGELOG.md", "engine/base/gone.h\n")
        self.expect_clean("citations")

    def test_reference_to_a_missing_file_is_reported_in_every_file_type(self):
        for path, text in (
                ("README.md", "\nSee `engine/base/gone.h`.\n"),
                ("engine/base/README.md", "# A\nSee gone.md.\n"),
                ("engine/base/b.h", "int a;\nint b;  // as in base/gone.h\n"),
                ("engine/base/marks.def", "\n/* sim/gone */\n"),
                ("scenarios/smoke/b.toml", "# A.\na = 1  # scripts/gone\n"),
                ("scripts/b", "#!/bin/sh\n# See gone.py.\n"),
                ("tests/b.py", '"""A.\nSee gone.cc."""\n'),
                ("tests/CMakeLists.txt", "\n# README.txt and gone.cmake\n")):
            with self.subTest(path):
                self.tree.write(path, text)
                self.expect_finding("citations", f"{path}:2: ", "gone",
                                    "say here what it said")
                self.tree.write(path, "")

    def test_markdown_link_to_a_missing_file_or_heading_is_reported(self):
        self.tree.write("README.md", "# One, two\n[a](#one-two) [b](engine) [c](https://x.org)\n")
        self.expect_clean("citations")
        for link in "gone.png", "README.md#three":
            self.tree.write("README.md", f"[a]({link})\n")
            self.expect_finding("citations", "README.md:1: ", link.split("#")[-1])

    def test_bare_document_name_does_not_resolve_to_another_directory(self):
        self.tree.write("engine/wal/FORMAT.md", "# Format\n")
        self.tree.append("engine/base/a.cc", "// See FORMAT.md.\n")
        self.expect_finding("citations", "engine/base/a.cc:4", "FORMAT.md")

    def test_reference_to_a_missing_section_is_reported(self):
        self.tree.write("engine/base/README.md", "# 1 Ids\n2.9 is no heading\n")
        self.tree.append("engine/base/a.cc", "// Unique (README.md 2.9).\n")
        self.expect_finding("citations", "engine/base/a.cc:4", "no heading 2.9")

    def test_reference_to_an_undefined_rule_id_is_reported(self):
        self.tree.write("engine/base/mutants.def", '// "WAL-04": no sync\n')
        self.tree.append("engine/base/a.cc", "// WAL-04.\n// I-SMEQ holds.\n")
        self.expect_finding("citations", "engine/base/a.cc:5", "I-SMEQ")


class Models(LintTest):
    SWITCH = """void F(ReplicationModel model) {
  switch (model) {
    case ReplicationModel::kRaft:
      switch (x) { case 1: return; default: return; }
%s  }
}
"""

    def test_assigning_a_replication_model_is_allowed_anywhere(self):
        self.tree.write("sim/harness/a.cc", "m = ReplicationModel::kRaft;\n"
                        "// if (m == ReplicationModel::kRaft)\n")
        self.tree.write("sim/systems/kv/design/a.cc", self.SWITCH % "")
        self.expect_clean("models")

    def test_branch_on_replication_model_outside_the_design_directory_is_reported(self):
        for code in ("if (m == sim::ReplicationModel::kRaft) F();",
                     "if (ReplicationModel::kRaft != m) F();",
                     "switch (m) { case ReplicationModel::kRaft: return; }",
                     "using Model = ReplicationModel;"):
            with self.subTest(code):
                self.tree.write("sim/harness/a.cc", f"\n{code}\n")
                self.expect_finding("models", "sim/harness/a.cc:2",
                                    "sim/systems/kv/design/design.h")

    def test_default_case_in_a_switch_on_replication_model_is_reported(self):
        self.tree.write("sim/systems/kv/design/a.cc",
                        self.SWITCH % "    default:\n      return;\n")
        self.expect_finding("models", "sim/systems/kv/design/a.cc:2", "`default:`")

    def test_branch_on_storage_engine_name_is_reported(self):
        self.tree.write("sim/harness/a.cc", 's.storage.engine = "lsm";\n'
                        'if (s.storage.engine == "lsm") F();\n')
        self.expect_finding("models", "sim/harness/a.cc:2", "storage engine")


class Violations(LintTest):
    NAMES = """const std::vector<Slice>& KnownViolations() {
  static const std::vector<Slice> kAll = {
      "safety/lost-ack",  // gone
      "safety/lease",     //
      "liveness/stuck",
  };
  return kAll;
}
"""

    def setUp(self):
        super().setUp()
        self.tree.write("sim/scenario/names.cc", self.NAMES)
        self.tree.write("reports/check/lost.cc",
                        'Finding finding{.kind = FindingKind::kLostAck, .key = 1};\n')
        self.tree.write("reports/check/finding_kinds.def",
                        'WR_FINDING_KIND(kLostAck, "lost-ack")\nWR_FINDING_KIND(kPhantom, "phantom")\n')
        self.tree.write("sim/systems/kv/oracle/lease_oracle.cc",
                        'log_->Add(view.id,\n          "lease", "two");\n')
        self.tree.write("sim/verdict/judge.cc", 'Add("liveness/stuck", "why");\n')

    def test_name_list_that_matches_the_emitted_violations_passes(self):
        self.expect_clean("violations")

    def test_listed_violation_that_is_never_emitted_is_reported(self):
        self.tree.write("sim/verdict/judge.cc",
                        '// Add("liveness/stuck", "why");\n'
                        'if (id == "liveness/stuck") Has(v, "liveness/stuck");'
                        "\n")
        self.expect_finding("violations", "names.cc:5", "liveness/stuck")

    def test_emitted_violation_missing_from_the_name_list_is_reported(self):
        for path, text in (
                ("reports/check/more.cc", "finding.kind = FindingKind::kPhantom;\n"),
                ("sim/systems/kv/oracle/view_oracle.cc", 'log_->Add(node, "view", "x");\n'),
                ("sim/cli/more.cc", 'id = "expectation/latency";\n')):
            with self.subTest(path):
                self.tree.write(path, text)
                self.expect_finding("violations", path + ":1")
                self.tree.write(path, "")

    def test_every_rule_must_be_checked_and_documented(self):
        self.tree.write("sim/scenario/rules/rules.def",
                        'WR_RULE(kHalt, kLiveness, "liveness/halt", "x")\n')
        self.tree.write("docs/reference/rules.md", "`liveness/halt`\n")
        self.expect_finding("violations", "rules.def:1", "nothing finds")
        self.tree.write("sim/verdict/halts.cc", "Add(Rule::kHalt, kHeld);\n")
        self.expect_clean("violations")
        self.tree.write("docs/reference/rules.md", "")
        self.expect_finding("violations", "rules.def:1", "does not explain")

    def test_missing_violation_name_list_is_an_error(self):
        self.tree.write("sim/scenario/names.cc", "// moved away\n")
        code, output = self.tree.check("violations")
        self.assertEqual(code, 1, output)
        self.assertIn("no list of violations found", output)


@needs("clang-format-22", "clang-format-22")
class Format(LintTest):
    def test_misformatted_source_is_reported(self):
        self.expect_clean("format")
        self.tree.append("engine/base/a.cc", "int  x ;\n")
        self.expect_finding("format", "engine/base/a.cc:4")


@needs("shellcheck", "shellcheck")
class Shell(LintTest):
    def test_unquoted_variable_in_a_script_without_a_suffix_is_reported(self):
        self.tree.write("scripts/a", '#!/bin/sh\nrm "$1"\n')
        self.expect_clean("shell")
        self.tree.append("scripts/a", "rm $2\n")
        self.expect_finding("shell", "scripts/a:3", "SC2086")


class FormatWithoutTool(LintTest):
    def test_missing_clang_format_skips_the_check_or_fails_if_tools_are_required(self):
        code, output = self.tree.check("format", PATH="/nowhere",
                                       WRINGER_REQUIRE_ALL_TOOLS="")
        self.assertEqual(code, lint_util.EXIT_SKIPPED)
        self.assertIn("SKIPPED", output)
        code, _ = self.tree.check("format", PATH="/nowhere",
                                  WRINGER_REQUIRE_ALL_TOOLS="1")
        self.assertEqual(code, 1)


@needs("g++", "g++")
class Symbols(LintTest):
    def archive(self, source):
        folder = self.tree.root
        self.tree.write("x.cc", source)
        subprocess.run(["g++", "-c", "-O1", "x.cc"], cwd=folder, check=True)
        name = folder / "libengine_x.a"
        name.unlink(missing_ok=True)
        subprocess.run(["ar", "rcs", name, "x.o"], cwd=folder, check=True)
        return str(name)

    def expect(self, source, code, *words):
        got, output = self.tree.check("symbols", self.archive(source))
        self.assertEqual(got, code, output)
        for word in words:
            self.assertIn(word, output)

    def test_code_without_banned_imports_or_mutable_state_passes(self):
        self.expect("struct S { virtual ~S(); }; S::~S() {}\n"
                    "const char* const kNames[] = {\"a\", \"b\"};\n"
                    "const char* Name(int i) { return kNames[i]; }\n", 0)

    def test_import_of_the_time_function_is_reported(self):
        self.expect("#include <time.h>\nlong T() { return time(nullptr); }\n",
                    1, "imports `time`")

    def test_import_of_std_chrono_clock_is_reported(self):
        self.expect("#include <chrono>\nlong T() { return std::chrono::"
                    "steady_clock::now().time_since_epoch().count(); }\n",
                    1, "steady_clock::now()")

    def test_import_of_libm_is_reported(self):
        self.expect("#include <cmath>\n"
                    "double F(double x) { return std::exp(x); }\n", 1, "`exp`")

    def test_exception_handler_is_not_reported_as_mutable_state(self):
        self.expect("struct E {}; struct S { ~S(); }; void F();\n"
                    "void G() { S s; try { F(); } catch (E&) {} }\n", 0)

    def test_lazily_initialized_constant_is_not_reported_as_mutable_state(self):
        self.expect("#include <vector>\nconst std::vector<int>& Table() {\n"
                    "  static const std::vector<int> kTable = {1, 2};\n"
                    "  return kTable;\n}\n", 0)

    def test_mutable_static_variable_is_reported(self):
        self.expect("int Next() { static int counter = 7; return ++counter; }"
                    "\n", 1, "keeps `Next()::counter`")


class Outline(unittest.TestCase):
    def names(self, text):
        return [(f.name, f.line, f.lines) for f in cpp_outline.functions(text)]

    def test_parser_returns_name_start_line_and_length_of_each_cpp_function(self):
        self.assertEqual(self.names("""namespace a {
class C : public B {
 public:
  explicit C(int x) : a_{x}, b_(1) { F(); }
  int b() const { return b_; }
  int c_[2] = {1, 2};
};
template <typename T>
T Max(T x,
      T y) {
  if (x) {
    return [](int z) { return z; }(1);
  }
  return y;
}
enum class E { kA, kB };
const Info kInfo[] = {{"a", F(1)}, {"b", {2}}};
TEST(Wal, Grows) {
  EXPECT_EQ("} // {", s);
}
}
"""), [("C", 4, 1), ("b", 5, 1), ("Max", 8, 8), ("TEST(Wal, Grows)", 18, 3)])


if __name__ == "__main__":
    unittest.main()
