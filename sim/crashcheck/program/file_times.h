// Sets the modification times of files, because make and rsync depend on them.
// The virtual disk does not track these times.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_
#define WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_

#include <cstddef>

#include "sim/crashcheck/tracer/recording.h"
#include "sim/disk/durable_image.h"

namespace wringer::sim {

// `state` is the result of a power loss after `operation` operations. A file
// may get its new time although its new bytes are lost, as with a real journal.
DurableImage WithTimes(const Recording& recording, std::size_t operation,
                       DurableImage state);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_
