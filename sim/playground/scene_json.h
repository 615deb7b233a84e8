// Writes a run and its verdict as one JSON document for the playground, in the
// format "wringer-scene-1":
//
//   format, digest, passed, command
//   load, end: when the load and the run ended. All times are microseconds
//              since the load began
//   parties: ["n1", "c1", ..]  as Scene::participants
//   keys: ["k0", ..]
//   ops: [[id, client, kind, key, call, duration, outcome, node, seen], ..]
//        kind: 0 get, 1 put, 2 delete, 3 cas; duration -1: the client still
//        waited; outcome: 0 ok, 1 failed or a refused cas, 2 unknown;
//        node: the node that answered; seen: id of the write that a read
//        returned
//   messages: [[sent, duration, from, to, kind, first, count, lost], ..]
//   events: [[at, node, kind, a, b], ..]    kinds as in reports/scene/scene.h
//   files: [[at, node, path, bytes, bytes on disk], ..]   of a single node, as
//          in Scene::files
//   groups, shards: as in reports/render/html_data.h
//   faults: [{id, kind, target, from, to, effective, effect}, ..]  only fired
//   lost: ids of the acknowledged writes that no node has at the end. The check
//         "lost-acks" may count more writes than it names
//   wrong: [[id of the read, id of the write that it should have seen], ..]
//   violations: [[id, summary, waived], ..]
//   checks: [[id, name, status, violations, coverage], ..]
#ifndef WR_SIM_PLAYGROUND_SCENE_JSON_H_
#define WR_SIM_PLAYGROUND_SCENE_JSON_H_

#include <string>

#include "reports/scene/scene.h"
#include "sim/explain/report/print_run.h"

namespace wringer::playground {

// Returns only the verdict: one line of JSON with the fields digest, passed,
// command, lost, wrong, violations and checks.
std::string VerdictJson(const sim::RunToReport& run);
std::string SceneJson(const sim::RunToReport& run, const reports::Scene& scene);

}  // namespace wringer::playground

#endif  // WR_SIM_PLAYGROUND_SCENE_JSON_H_
