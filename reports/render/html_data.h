// The data of a run's page: the document "wringer-report-1", then three tables
// as columns, because a JSON array of 200,000 operations is slow to read.
//
// The document is one JSON object; every time is in microseconds of simulated
// time, and indexes count from 0:
//
//   format, verdict (pass | fail | inconclusive), head, what, why, repro
//   scenario, design, seed, version, commit, digest, events
//   load, end                   when the clients ended, and when the run did
//   nodes: ["n1", ..]  clients: how many  keys: ["k0", ..]
//   faults: [{id, kind, target, title, nodes, fired, from, to, effective,
//             effect}]
//   roles: [[node, from, to, "leader", term], ..]
//   works: [[node, from, to, kind, detail], ..]   kinds as in ReportWork
//   stories: [{title, kind, from, to, subject, wrong,
//              steps: [{t, text, detail, op | fault | role, weight}],
//              copies: [[node, from, to, end], ..]}]   from -1: never had it
//   evidence: [{text, detail, view: [from, to], command}]
//   checks: [{name, result, promised, expected, summary, coverage, proof}]
//   settings: [[key, value, default], ..]     marks: [[name, count], ..]
//   bucket: width     buckets: {reads, writes, failed, unknown, p50, p99}
//   lag_unit: "entries"    lag, disk_queue: [["n1", [a value a bucket]], ..],
//     as in ReportNodeCurve; one line for all nodes if there are many
//   whole: [[from, to], ..]   operations elsewhere were left out
//   groups, shards: see WriteShards
//   scene: [from, to]    unsure: as in Scene    sent: messages of the whole run
//   ops, msgs, logs: {n, len}
//
// A table is the text of <script id="ops">, "msgs" or "logs": base64 of a raw
// deflate stream of its columns, one after the other; `len` has their lengths
// in bytes. A column is `n` unsigned varints (7 bits a byte, low bits first).
//
//   ops   call (minus the call before) | duration | client
//         | kind + 4 outcome + 16 retried | key | node + 1, 0: none
//         | id, zigzag of (id minus the id before) | version seen
//   msgs  sent (minus the one before) | latency + 1, 0: lost | from | to | kind
//         | first, zigzag of (it minus that of the last one of this kind)
//         | count; as in SceneMessage, but `from` and `to` are the index of a
//         node + 1, or 1000 + the number of a client
//   logs  time (minus the one before) | node + 1 | kind | a, b: like `first`;
//         as in SceneEvent
#ifndef WR_REPORTS_RENDER_HTML_DATA_H_
#define WR_REPORTS_RENDER_HTML_DATA_H_

#include <string>

#include "reports/history/json_writer.h"
#include "reports/report/run_report.h"
#include "reports/scene/scene.h"

namespace wringer::reports {

// The four <script> elements, one after the other.
std::string PageData(const RunReport& report);

// Writes the groups of a sharded cluster, and their shards, as two fields:
//
//   groups: [[number, ["n1", ..]], ..]      none if there is only one group
//   shards: [[at, group, [[first key, end, state], ..]], ..]   as SceneShards
void WriteShards(const Scene& scene, JsonWriter* json);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_HTML_DATA_H_
