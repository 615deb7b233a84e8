// Backdates each acknowledgement to the response that caused it. If a server
// responds and its client then writes the line to $WRINGER_ACKS, the server may
// sync in between, and would seem to be correct. So the line takes effect at
// the time of the response.
//
// A *program* is a process from its execve on, with its threads and with the
// children that execute nothing else. The cause of a line is the last
// *response* of the program that last changed or synced the directory: its last
// send through a socket, pipe or terminal, its start of another program, or its
// exit. The line keeps its own date if
// - that program wrote the line itself,
// - another program changed the directory after the response,
// - each response has already caused an earlier line, or
// - the program got a further request or signal and never sent again: it may
//   have responded by closing the connection, as many do when they shut down.
#ifndef WR_SIM_LINUX_TRACER_ACK_BACKDATER_H_
#define WR_SIM_LINUX_TRACER_ACK_BACKDATER_H_

#include <sys/stat.h>
#include <sys/types.h>

#include <cstddef>
#include <map>
#include <vector>

#include "sim/linux/tracer/recording.h"
#include "sim/linux/tracer/syscall_reader.h"

namespace wringer::sim {

class AckBackdater {
 public:
  // REQUIRES: `recording` outlives this object.
  explicit AckBackdater(Recording* recording) : recording_(*recording) {}

  void NoteChild(pid_t parent, pid_t child);
  void NoteExec(pid_t thread);
  void NoteThreadExit(pid_t thread);
  // Call it before `call` runs, unless the call concerns the tested directory.
  void NoteSyscall(const TracedSyscall& call);
  // Call it after a call of socketpair() has succeeded.
  void NoteSocketPair(const TracedSyscall& call);
  // `thread` made the operations that were recorded since the last call.
  void NoteOperations(pid_t thread);

  // Moves the acknowledgements of the recording to their causes. Call it once,
  // at the end.
  void Apply();

 private:
  struct Program {
    pid_t leader = 0;  // called execve
    std::size_t threads = 0;
    std::size_t sends = 0;
    // Responses that have caused no line yet.
    std::size_t unmatched_responses = 0;
    // Operations before its last response.
    std::size_t operations_at_response = 0;
    // `request_count_` at its last response.
    std::size_t requests_at_response = 0;
    bool responded_by_send = false;  // its last response was a send
  };
  struct AckCause {
    std::size_t ack_index = 0;       // index of the acknowledgement
    std::size_t response_index = 0;  // operations before the response
    std::size_t program = 0;
    std::size_t sends = 0;  // of `program`, until the line
    bool responded_by_send = false;
    bool got_another_request = false;
  };

  std::size_t ProgramOf(pid_t thread);
  void NoteResponse(Program* program, bool by_send);
  bool IsInternalChannel(pid_t thread, int descriptor, const struct stat& file);

  Recording& recording_;
  std::vector<Program> programs_ = {Program()};  // 0: the sandbox
  std::map<pid_t, std::size_t> program_of_;      // by thread
  std::map<ino_t, pid_t> socket_pair_creators_;  // by the inode of a socket
  std::size_t request_count_ = 0;    // sends through sockets, and signals
  std::size_t operations_seen_ = 0;  // operations
  // The program of the last file operation, and the first operation after the
  // last one of any other program.
  std::size_t last_writer_program_ = 0;
  std::size_t last_writer_since_ = 0;
  std::vector<AckCause> causes_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_ACK_BACKDATER_H_
