// A codec reads and writes one type of value in a scenario file. These are the
// codecs of values that have a small grammar of their own.
#ifndef WR_SIM_SCENARIO_SCHEMA_CODECS_SPECIAL_H_
#define WR_SIM_SCENARIO_SCHEMA_CODECS_SPECIAL_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/settings/codecs.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

#define WR_CODEC(Name, type, text, textual)                                 \
  struct Name {                                                             \
    using Type = type;                                                      \
    static constexpr Slice kType = text;                                    \
    static constexpr bool kTextual = textual;                               \
    static void Read(const DocValue&, const Field&, Type*, DiagnosticLog*); \
    static std::optional<std::string> Write(const Type&);                   \
    static std::string Json(const Field&);                                  \
  }

// --- The file ---
WR_CODEC(FormatCodec, std::uint32_t, "integer", false);
WR_CODEC(SeedCodec, std::uint64_t, "integer or \"0x...\"", true);
// Text with several lines is written as a multi-line TOML string.
struct BlockTextCodec : TextCodec {
  static std::optional<std::string> Write(const std::string& value) {
    return QuotedText(value);
  }
};
WR_CODEC(TextListCodec, std::vector<std::string>, "list of strings", false);
struct ConditionListCodec : TextListCodec {
  static constexpr Slice kType = "list of conditions";
  static void Read(const DocValue&, const Field&, Type*, DiagnosticLog*);
};

struct StringListCodec : ConditionListCodec {
  static constexpr Slice kType = "list of strings";
};
WR_CODEC(MarkListCodec, std::vector<Mark>, "list of marks", false);
WR_CODEC(FaultKindListCodec, std::vector<FaultKind>, "list of fault types",
         false);
WR_CODEC(MutantListCodec, std::vector<Mutant>, "list of mutants", false);
WR_CODEC(ViolationCodec, std::string, "\"class/name\"", true);
WR_CODEC(ViolationListCodec, std::vector<std::string>, "list of \"class/name\"",
         false);

// --- Nodes and targets ---
WR_CODEC(NodeListCodec, std::vector<NodeId>, "list of nodes", false);
WR_CODEC(ZonesCodec, std::vector<Zone>, "table of node lists", false);
WR_CODEC(TargetCodec, Target, "target", true);
WR_CODEC(TargetListCodec, std::vector<Target>, "target or list", true);
WR_CODEC(SidesCodec, std::vector<std::vector<Target>>, "list of target lists",
         false);
WR_CODEC(NodeLimitCodec, NodeLimit, "integer or \"minority\"", true);

// --- World and workload ---
WR_CODEC(DelayCodec, Delay, "delay", true);
// 0 means that the link keeps its bandwidth. Dumps omit this value.
struct BandwidthOverrideCodec : BandwidthCodec {
  static std::optional<std::string> Write(const std::uint64_t& value) {
    return value == 0 ? std::nullopt : BandwidthCodec::Write(value);
  }
};
// Sets all link properties (latency, loss, ...) from the profile.
WR_CODEC(NetworkProfileCodec, NetworkSpec, "choice", true);
WR_CODEC(KeyPickCodec, KeyDistribution,
         "\"uniform\", \"ascending\" or \"zipf T\"", true);
WR_CODEC(PaceCodec, PaceSpec, "\"closed [D]\" or \"open N/s\"", true);
WR_CODEC(ReadLevelCodec, ReadLevelSpec, "read level", true);
WR_CODEC(WriteLevelCodec, WriteLevelSpec, "write level", true);
// "1..8", or an integer for both ends.
WR_CODEC(CountRangeCodec, CountRange, "integer range", true);

// --- Triggers: each also sets the kind of the trigger ---
WR_CODEC(OnMarkCodec, FaultTrigger, "mark", true);
WR_CODEC(OnRoleCodec, FaultTrigger, "choice", true);
// A trigger of the kind `kKind`, whose value is `kMember`.
template <FaultTrigger::Kind kKind, typename Codec, auto kMember>
struct TriggerCodec : Codec {
  using Type = FaultTrigger;
  static void Read(const DocValue& value, const Field& field, Type* out,
                   DiagnosticLog* log) {
    out->kind = kKind;
    Codec::Read(value, field, &(out->*kMember), log);
  }
  static std::optional<std::string> Write(const Type& value) {
    return value.kind == kKind ? Codec::Write(value.*kMember) : std::nullopt;
  }
};
struct FaultIdCodec : TextCodec {
  static constexpr Slice kType = "fault id";
};
using AtTimeCodec =
    TriggerCodec<FaultTrigger::Kind::kAt, DurationCodec, &FaultTrigger::at>;
using OnEventCodec =
    TriggerCodec<FaultTrigger::Kind::kEvent, ChoiceCodec<FaultEvent>,
                 &FaultTrigger::event>;
using OnFaultCodec = TriggerCodec<FaultTrigger::Kind::kFault, FaultIdCodec,
                                  &FaultTrigger::fault>;
using OnEndCodec = TriggerCodec<FaultTrigger::Kind::kFaultEnd, FaultIdCodec,
                                &FaultTrigger::fault>;
using OnLogCodec =
    TriggerCodec<FaultTrigger::Kind::kLog, TextCodec, &FaultTrigger::text>;
using OnCallCodec =
    TriggerCodec<FaultTrigger::Kind::kCall, TextCodec, &FaultTrigger::text>;
using OnFunctionCodec =
    TriggerCodec<FaultTrigger::Kind::kFunction, TextCodec, &FaultTrigger::text>;

// Text that is left out of a dumped scenario if it is empty.
struct OptionalTextCodec : TextCodec {
  static std::optional<std::string> Write(const Type& value) {
    return value.empty() ? std::nullopt : TextCodec::Write(value);
  }
};

// --- The matrix ---
using Settings = std::vector<std::pair<std::string, std::string>>;
WR_CODEC(AxesCodec, std::vector<MatrixSpec::Axis>, "table of value lists",
         false);
WR_CODEC(DesignsCodec, std::vector<MatrixSpec::Design>, "table of tables",
         false);
WR_CODEC(BaselineCodec, Settings, "table of values", false);

#undef WR_CODEC

// In the order of WriteLevelSpec::Kind.
inline constexpr Slice kWriteLevels[] = {"default", "mem",    "os",  "local",
                                         "k",       "quorum", "all", "any"};

// "1ms..3ms + exp 500us"
InputError ParseDelay(Slice text, Delay* delay);
std::string FormatDelay(const Delay& delay);

// Letters, digits, '-', '_' and '.', not empty: fault ids and tags.
bool IsIdentifier(Slice text);

// All names of marks and mutants, for suggestions.
std::vector<Slice> MarkNames();
std::vector<Slice> MutantNames();

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SCHEMA_CODECS_SPECIAL_H_
