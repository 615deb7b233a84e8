#include "sim/scenario/expect_spec.h"

#include <algorithm>

#include "engine/base/check.h"

namespace wringer::sim {
namespace {

using enum ExpectationClass;

struct Expectation {
  Slice key;
  ExpectationClass kind;
  // Gives the key its default. Returns true if it had another value.
  bool (*reset)(ExpectSpec*);
};

template <auto kMember>
bool ResetExpectation(ExpectSpec* expect) {
  static const ExpectSpec kDefaults;
  if (expect->*kMember == kDefaults.*kMember) return false;
  expect->*kMember = kDefaults.*kMember;
  return true;
}

constexpr Expectation kExpectations[] = {
    {"consistency", kGuarantee, ResetExpectation<&ExpectSpec::consistency>},
    {"lost_acks", kGuarantee, ResetExpectation<&ExpectSpec::lost_acks>},
    {"sessions", kGuarantee, ResetExpectation<&ExpectSpec::sessions>},
    {"isolation", kGuarantee, ResetExpectation<&ExpectSpec::isolation>},
    {"staleness", kGuarantee, ResetExpectation<&ExpectSpec::staleness>},
    {"violation", kOutcome, ResetExpectation<&ExpectSpec::violation>},
    {"also", kGuarantee, ResetExpectation<&ExpectSpec::also>},
    {"converges", kOutcome, ResetExpectation<&ExpectSpec::converges>},
    {"survives", kGuarantee, ResetExpectation<&ExpectSpec::survives>},
    {"recovers_under_load", kGuarantee,
     ResetExpectation<&ExpectSpec::recovers_under_load>},
    {"serves", kGuarantee, ResetExpectation<&ExpectSpec::serves>},
    {"nodes_recover", kGuarantee, ResetExpectation<&ExpectSpec::nodes_recover>},
    {"queue_order", kGuarantee, ResetExpectation<&ExpectSpec::queue_order>},
    {"tolerates_loss_of", kGuarantee,
     ResetExpectation<&ExpectSpec::tolerates_loss_of>},
    {"crashes", kGuarantee, ResetExpectation<&ExpectSpec::crashes>},
    {"availability", kOutcome, ResetExpectation<&ExpectSpec::availability>},
    {"write_outage", kOutcome, ResetExpectation<&ExpectSpec::write_outage>},
    {"read_outage", kOutcome, ResetExpectation<&ExpectSpec::read_outage>},
    {"latency", kOutcome, ResetExpectation<&ExpectSpec::latency>},
    {"throughput", kOutcome, ResetExpectation<&ExpectSpec::throughput>},
    {"lag", kOutcome, ResetExpectation<&ExpectSpec::lag>},
    {"disk_free", kOutcome, ResetExpectation<&ExpectSpec::disk_free>},
    {"marks", kCoverage, ResetExpectation<&ExpectSpec::marks>},
};

}  // namespace

ExpectationClass ClassOfExpectation(Slice key) {
  const auto row = std::ranges::find(kExpectations, key, &Expectation::key);
  WR_CHECK_MSG(row != std::end(kExpectations), std::string(key));
  return row->kind;
}

std::vector<Slice> NonDefaultExpectKeys(const ExpectSpec& expect) {
  ExpectSpec rest = expect;
  std::vector<Slice> keys;
  for (const Expectation& row : kExpectations) {
    if (row.reset(&rest)) keys.push_back(row.key);
  }
  return keys;
}

ExpectSpec GuaranteesOnly(const ExpectSpec& expect) {
  ExpectSpec guarantees = expect;
  for (const Expectation& row : kExpectations) {
    if (row.kind != kGuarantee) row.reset(&guarantees);
  }
  if (expect.violation &&
      std::ranges::count(expect.also, *expect.violation) == 0) {
    guarantees.also.push_back(*expect.violation);
  }
  return guarantees;
}

}  // namespace wringer::sim
