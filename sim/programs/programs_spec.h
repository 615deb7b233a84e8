// The tables of a scenario whose nodes are unmodified programs (sim/programs).
#ifndef WR_SIM_PROGRAMS_PROGRAMS_SPEC_H_
#define WR_SIM_PROGRAMS_PROGRAMS_SPEC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct GuestSpec {
  std::vector<std::string> nodes;
  std::string setup;
  std::string run;
  std::vector<std::string> environment;
  std::vector<std::string> folders;
  std::string leader_says;
  bool operator==(const GuestSpec&) const = default;
};

struct GuestClientSpec {
  std::string protocol;
  std::uint32_t port = 0;
  std::string sentinel;
  std::string password;
  std::uint32_t wait_for_replicas = 0;
  bool serializable_reads = false;
  bool operator==(const GuestClientSpec&) const = default;
};

struct ProgramsSpec {
  std::vector<GuestSpec> guests;
  GuestClientSpec client;
  bool operator==(const ProgramsSpec&) const = default;
};

inline const ProgramsSpec& Programs(const Scenario& scenario) {
  return scenario.own.As<ProgramsSpec>();
}

}  // namespace wringer::sim

#endif  // WR_SIM_PROGRAMS_PROGRAMS_SPEC_H_
