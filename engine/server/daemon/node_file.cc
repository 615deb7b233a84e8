#include "engine/server/daemon/node_file.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/design/check_design.h"
#include "engine/design/server_defaults.h"
#include "engine/server/daemon/node_file_migration.h"
#include "engine/settings/binder.h"
#include "engine/settings/codecs.h"
#include "engine/settings/parse_toml.h"
#include "engine/settings/passwords.h"

namespace wringer::daemon {
namespace {

using settings::Count32;
using settings::DiagnosticLog;
using settings::DiagnosticsByPath;
using settings::DocValue;
using settings::DurationCodec;
using settings::Field;
using settings::FlagCodec;
using settings::SubTable;
using settings::Table;
using settings::TextCodec;
using settings::Value;

const Table& ListenTable() {
  using S = ListenAddresses;
  static const Table kTable = settings::Section<S>(
      "Addresses of this node.",
      {Value<TextCodec, &S::clients>("clients", "address for Redis clients"),
       Value<TextCodec, &S::metrics>(
           "metrics",
           "HTTP address for /metrics and /health; \"\" turns it off")});
  return kTable;
}

const Table& TlsTable() {
  using S = TlsFiles;
  static const Table kTable = settings::Section<S>(
      "TLS for client and peer connections.",
      {Value<TextCodec, &S::certificate>("certificate",
                                         "PEM file with the certificate of "
                                         "this node; \"\" turns TLS off"),
       Value<TextCodec, &S::key>("key", "PEM file with its private key"),
       Value<TextCodec, &S::authority>(
           "authority",
           "PEM file with the CA certificate that signed all node "
           "certificates; required for TLS between nodes")});
  return kTable;
}

const Table& NodeTable() {
  using S = NodeFile;
  static const Table kTable = settings::Section<S>(
      "Settings of a wringerd node.",
      {Value<TextCodec, &S::log>("log",
                                 "info, or components to log in detail, "
                                 "such as replication,disk"),
       Value<TextCodec, &S::members>(
           "members",
           "all nodes and their peer addresses, such as "
           "n1=127.0.0.1:7379 n2=127.0.0.1:7380; \"\" for a single node"),
       Value<TextCodec, &S::split_at>(
           "split_at",
           "divides the keys among several groups, each with its own log: "
           "\"m t\" creates three; must be the same on all nodes, and cannot "
           "be changed"),
       Value<TextCodec, &S::announce>(
           "announce",
           "client addresses of all nodes, as reported by CLUSTER SLOTS, such "
           "as n1=127.0.0.1:6379 n2=127.0.0.1:6380"),
       Value<FlagCodec, &S::redirect>(
           "redirect",
           "redirect clients to the leader with -MOVED, as Redis Cluster does; "
           "only for clients in cluster mode"),
       Value<DurationCodec, &S::command_timeout>(
           "command_timeout",
           "time after which a command fails with -TRYAGAIN or -UNKNOWN")
           .AtLeast(kSecond),
       Value<TextCodec, &S::password>(
           "password",
           "password for Redis clients, or its hash from `wringerd hash`; "
           "required if "
           "other machines can reach listen.clients"),
       Value<TextCodec, &S::users>(
           "users",
           "additional users, each as name:RIGHT:password, with read, write or "
           "admin; "
           "write(orders:,stock:) allows only keys with these prefixes"),
       Value<Count32, &S::format>(
           "format",
           "newest log format that this node may use; 0: the newest that it "
           "supports. Set it to the current format before an upgrade to allow "
           "a rollback"),
       SubTable<&S::listen>("listen", ListenTable),
       SubTable<&S::tls>("tls", TlsTable),
       SubTable<&S::storage>("storage", settings::StorageOptionTable),
       SubTable<&S::wal>("wal", settings::WalOptionTable),
       SubTable<&S::replication>("replication",
                                 settings::ReplicationOptionTable),
       SubTable<&S::overload>("overload", settings::OverloadOptionTable)});
  return kTable;
}

// True for options of an engine or a model that is not chosen, which have no
// effect.
bool IsUnusedOption(const NodeFile& file, Slice table, Slice part) {
  // Nodes use storage.memory.checkpoint_every with every engine.
  if (table == "storage")
    return part != file.storage.engine && part != "memory";
  if (table != "replication") return false;
  return part == "detector" ? file.model() != "quorum" : part != file.model();
}

// The data depends on these (stored_settings.h). They are always written, so
// that a version with other defaults does not change them.
constexpr std::array<Slice, 7> kAlwaysWrittenSettings = {
    "split_at",
    "storage.engine",
    "replication.model",
    "replication.raft.witness",
    "replication.quorum.n",
    "replication.quorum.w",
    "replication.quorum.versions"};

// `object` is a part of `file`, and `defaults` the same part of NodeFile().
void AppendCommentedTable(const NodeFile& file, const Table& table,
                          const void* object, const void* defaults,
                          const std::string& path, std::string* out) {
  const auto path_of = [&path](const Field& field) {
    return absl::StrCat(path, path.empty() ? "" : ".", field.key);
  };
  if (!path.empty()) absl::StrAppend(out, "\n[", path, "]\n");
  for (const Field& field : table.fields) {
    if (field.form != Field::Form::kValue) continue;
    const auto text = field.write(object);
    if (!text) continue;
    const bool omitted =
        text == field.write(defaults) &&
        std::ranges::count(kAlwaysWrittenSettings, path_of(field)) == 0;
    absl::StrAppend(out, "\n# ", field.description, omitted ? "\n#" : "\n",
                    field.key, " = ", *text, "\n");
  }
  for (const Field& field : table.fields) {
    if (field.form != Field::Form::kTable ||
        IsUnusedOption(file, path, field.key)) {
      continue;
    }
    AppendCommentedTable(file, field.table(), field.find(object),
                         field.find(defaults), path_of(field), out);
  }
}

// `a` and `b` are parts of the files `one` and `other`.
void CollectDifferences(const NodeFile& one, const NodeFile& other,
                        const Table& table, const void* a, const void* b,
                        const std::string& path,
                        std::vector<std::string>* names) {
  for (const Field& field : table.fields) {
    const std::string name =
        absl::StrCat(path, path.empty() ? "" : ".", field.key);
    if (field.form != Field::Form::kTable) {
      if (field.write(a) != field.write(b)) names->push_back(name);
    } else if (!IsUnusedOption(one, path, field.key) ||
               !IsUnusedOption(other, path, field.key)) {
      CollectDifferences(one, other, field.table(), field.find(a),
                         field.find(b), name, names);
    }
  }
}

// A real node accepts messages of up to 16 MiB (posix::NetworkOptions). A batch
// may exceed `max_batch` by one entry.
void CheckMessageSizes(const replication::RaftOptions& raft,
                       DiagnosticsByPath* diagnostics) {
  for (const auto& [key, bytes] :
       {std::pair("max_batch", raft.max_batch),
        std::pair("snapshot_chunk", raft.snapshot_chunk)}) {
    if (bytes <= 8 * kMiB) continue;
    diagnostics->Error(
        absl::StrCat("replication.raft.", key),
        absl::StrCat(key, " is too large for a message between real nodes"),
        "use 8MiB or less");
  }
}

// Validates the settings, and rejects options that only the simulator supports.
void ValidateNodeFile(const NodeFile& file, DiagnosticsByPath* diagnostics) {
  const settings::ReplicationSpec& replication = file.replication;
  const std::string model = file.model();
  if (model == "raft") {
    CheckRaft(replication.raft, diagnostics);
    CheckMessageSizes(replication.raft, diagnostics);
  } else if (model == "quorum") {
    const replication::QuorumOptions& quorum = replication.quorum;
    CheckQuorum(quorum, quorum.n, diagnostics);  // SetQuorum checks n
    if (quorum.scope == replication::QuorumScope::kRegion) {
      diagnostics->Error("replication.quorum.scope",
                         "scope \"region\" runs in the simulator only: real "
                         "nodes have no regions",
                         "use \"all\"; with w = 1 and r = 1, an operation "
                         "waits for one node only");
    }
  } else {
    diagnostics->Error(
        "replication.model",
        absl::StrCat("model \"", model, "\" runs in the simulator only"),
        "use \"raft\" or \"quorum\"");
  }
  if (!file.users.empty() && file.password.empty()) {
    diagnostics->Error("password",
                       "`users` requires a password: without one, every client "
                       "has full access",
                       "set `password`, the password of the default user");
  }
  if (!file.tls.certificate.empty() && file.tls.key.empty()) {
    diagnostics->Error("tls.key", "tls.certificate requires tls.key",
                       "set it to the PEM file with the private key");
  }
  if (file.wal.sync == wal::SyncPolicy::kInterval) {
    diagnostics->Error("wal.sync", "real nodes do not support periodic syncs",
                       "use \"group\", \"every\" or \"none\"");
  }
  // Without a failure detector, a node cannot know which nodes are reachable.
  if (replication.detector.kind == failure_detector::DetectorKind::kNone) {
    diagnostics->Error("replication.detector.kind",
                       "real nodes need a failure detector",
                       "use \"timeout\", \"phi\" or \"swim\"");
  }
}

// Parses the part after the user name, such as "write(orders:,stock:):secret".
bool ParsePermissions(Slice text, gateway::User* user) {
  gateway::Permissions& permissions = user->permissions;
  permissions.can_administer = absl::ConsumePrefix(&text, "admin");
  permissions.can_write =
      permissions.can_administer || absl::ConsumePrefix(&text, "write");
  permissions.can_read =
      permissions.can_write || absl::ConsumePrefix(&text, "read");
  permissions.prefixes = {""};
  if (!permissions.can_read) return false;
  if (absl::ConsumePrefix(&text, "(")) {
    const std::size_t end = text.find(')');
    if (end == Slice::npos) return false;
    const StringSet prefixes =
        absl::StrSplit(text.substr(0, end), ',', absl::SkipEmpty());
    if (prefixes.empty()) return false;
    permissions.prefixes.assign(prefixes.begin(), prefixes.end());
    text.remove_prefix(end + 1);
  }
  if (!absl::ConsumePrefix(&text, ":")) return false;
  user->hashes = {std::string(text)};
  return !text.empty();
}

std::vector<Slice> SplitUserSpecs(const std::string& users) {
  return absl::StrSplit(users, absl::ByAnyChar(" \t\r\n"),
                        absl::SkipWhitespace());
}

}  // namespace

NodeFile::NodeFile() {
  settings::ServerDefaults defaults;
  storage = std::move(defaults.storage);
  wal = defaults.wal;
  replication = std::move(defaults.replication);
}

std::string NodeFile::model() const {
  return std::string(settings::NameOf(replication.model));
}

std::string NodeFileText(const NodeFile& file) {
  std::string text =
      "# Settings of this node, read at startup. SIGHUP reloads log, members,\n"
      "# announce, password and users. A key after a `#` has its default\n"
      "# value; remove the `#` to change it.\n";
  const NodeFile defaults;
  AppendCommentedTable(file, NodeTable(), &file, &defaults, "", &text);
  return text;
}

absl::Status ReadNodeFile(Slice text, Slice name, NodeFile* file) {
  DiagnosticLog log;
  DocValue document;
  if (auto error = settings::ParseToml(text, 0, &document)) {
    log.Error(error->span, std::move(error->message), std::move(error->help));
  } else {
    MigrateNodeFile(&document);
    settings::Bind(NodeTable(), document, file, &log);
  }
  const bool malformed = log.has_errors();
  DiagnosticsByPath diagnostics(&document, &log);
  if (!malformed) ValidateNodeFile(*file, &diagnostics);
  if (!log.has_errors()) return absl::OkStatus();
  std::vector<settings::Diagnostic> mistakes = DiagnosticsOf(log, text, name);
  settings::HidePasswords(malformed, "before the first table", &mistakes);
  return absl::InvalidArgumentError(Render(mistakes));
}

absl::StatusOr<gateway::Users> ReadUsers(const std::string& text,
                                         const std::string& password) {
  gateway::Users users = gateway::DefaultUsers();
  if (!password.empty()) {
    users[gateway::kDefaultUser].needs_password = true;
    users[gateway::kDefaultUser].hashes = {password};
  }
  for (const Slice word : SplitUserSpecs(text)) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(word, absl::MaxSplits(':', 1));
    const Slice name = parts.first;
    gateway::User user{.enabled = true};
    if (name.empty() || name == gateway::kDefaultUser ||
        !ParsePermissions(parts.second, &user)) {
      // The message must not show passwords.
      return absl::InvalidArgumentError(absl::StrCat(
          "users: entry ", users.size(),
          " is invalid: use name:read:password, name:write:password or "
          "name:admin:password, optionally with the allowed key prefixes: "
          "name:write(orders:,stock:):password"));
    }
    if (users.emplace(std::string(name), std::move(user)).second) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("users: duplicate user ", name, ": list each user once"));
  }
  return users;
}

std::string ReplacePasswords(
    const std::string& text,
    absl::FunctionRef<std::string(Slice user, Slice password)> replace) {
  const gateway::Users users = *ReadUsers(text);
  std::string replaced;
  for (const Slice word : SplitUserSpecs(text)) {
    const Slice name = word.substr(0, word.find(':'));
    const std::string& password = users.find(name)->second.hashes.front();
    absl::StrAppend(&replaced, replaced.empty() ? "" : " ",
                    absl::StripSuffix(word, password), replace(name, password));
  }
  return replaced;
}

std::vector<std::string> DifferingSettings(const NodeFile& a,
                                           const NodeFile& b) {
  std::vector<std::string> names;
  CollectDifferences(a, b, NodeTable(), &a, &b, "", &names);
  return names;
}

bool CanReadVersions(Slice now, Slice before) {
  // These two store one value for each key, and order its versions alike.
  const auto is_plain = [](Slice name) {
    return name == "lww" || name == "abd";
  };
  return now == before || (is_plain(now) && is_plain(before));
}

std::optional<UnsafeQuorumChange> CheckQuorumChange(
    const replication::QuorumOptions& before,
    const replication::QuorumOptions& now) {
  const auto least_r = std::max(before.n, now.n) - before.w + 1;
  if (now.r >= least_r || (now.n == before.n && now.r + now.w <= now.n))
    return std::nullopt;
  return UnsafeQuorumChange{
      absl::StrCat("has stored keys with n = ", before.n, " and w = ", before.w,
                   ", so reads with n = ", now.n, " and r = ", now.r,
                   " may miss them"),
      least_r > now.n
          ? absl::StrCat("set replication.quorum.n = ", before.n)
          : absl::StrCat("set replication.quorum.r = ", least_r,
                         ". Lower it only after all keys have been rewritten")};
}

}  // namespace wringer::daemon
