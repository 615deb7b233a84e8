// Codecs of fault triggers. Each also sets the kind of the trigger.
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/scenario/schema/codecs_special.h"

namespace wringer::sim {

void OnMarkCodec::Read(const DocValue& value, const Field& field,
                       FaultTrigger* out, DiagnosticLog* log) {
  if (!value.is_string()) {
    ReportWrongType(value, field, "the name of a mark",
                    "write it in quotes, like \"wal.torn_tail\"", log);
    return;
  }
  // The system's checks decide whether it may have marks of its own.
  if (auto mark = FindMark(value.text)) {
    out->kind = FaultTrigger::Kind::kMark;
    out->mark = *mark;
  } else {
    out->kind = FaultTrigger::Kind::kUserMark;
    out->text = value.text;
  }
}
std::optional<std::string> OnMarkCodec::Write(const FaultTrigger& value) {
  if (value.kind == FaultTrigger::Kind::kUserMark) return Quoted(value.text);
  return value.kind == FaultTrigger::Kind::kMark
             ? std::optional(Quoted(Info(value.mark).name))
             : std::nullopt;
}
std::string OnMarkCodec::Json(const Field& field) {
  return TextCodec::Json(field);
}

void OnRoleCodec::Read(const DocValue& value, const Field& field,
                       FaultTrigger* out, DiagnosticLog* log) {
  out->kind = FaultTrigger::Kind::kRole;
  Role role = Role::kLeader;
  const std::size_t before = log->size();
  ChoiceCodec<Role>::Read(value, field, &role, log);
  if (role == Role::kFollower) role = Role::kFollowers;
  if (role != Role::kLeader && role != Role::kFollowers &&
      log->size() == before) {
    log->Error(
        value.span,
        absl::StrCat("a trigger cannot wait for role \"", value.text, "\""),
        "a node can become \"leader\" or join the \"followers\"");
  }
  out->role = role;
}
std::optional<std::string> OnRoleCodec::Write(const FaultTrigger& value) {
  return value.kind == FaultTrigger::Kind::kRole
             ? std::optional(Quoted(NameOf(value.role)))
             : std::nullopt;
}
std::string OnRoleCodec::Json(const Field&) {
  return ChoiceSchema({"leader", "followers"});
}

}  // namespace wringer::sim
