add_subdirectory(tracer)
add_subdirectory(deployment)
add_subdirectory(image)

# The TCP and UDP of guests and of their clients. It needs no operating system.
wringer_library(
  sim_guest_net
  SOURCES net/name_server.cc net/network_stack.cc net/packet.cc net/packet_capture.cc
          net/tcp_connection.cc net/tcp_stream.cc
  HEADERS net/alarm.h
  DEPS engine_base sim_core sim_net absl::function_ref absl::status absl::statusor
  PRIVATE_DEPS absl::strings)

# The supervisor spends its time in the kernel, and little in its own code.
add_compile_options(${WR_RARE_FLAGS})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS wringer_client.py)
file(READ wringer_client.py python_client)
file(CONFIGURE OUTPUT python_client.cc @ONLY CONTENT [[
#include "sim/linux/python_client.h"
const char wringer::sim::guest::kPythonClientText[] = R"python(@python_client@)python";
]])
set(python_client_source ${CMAKE_CURRENT_BINARY_DIR}/python_client.cc)

set(front_deps engine_base sim_core sim_disk sim_guest_net sim_net sim_tracer
               absl::function_ref absl::status absl::statusor)

set(x86_64_sources cpu/x86_64/syscall_names.cc cpu/x86_64/cpuid.cc cpu/x86_64/instructions.cc
                   cpu/x86_64/registers.cc cpu/x86_64/vdso.cc)
set(aarch64_sources cpu/aarch64/syscall_names.cc cpu/aarch64/instructions.cc cpu/aarch64/model.cc
                    cpu/aarch64/registers.cc cpu/aarch64/vdso.cc)

if(NOT CMAKE_SYSTEM_NAME STREQUAL Linux OR NOT DEFINED ${CMAKE_SYSTEM_PROCESSOR}_sources)
  wringer_library(
    sim_guest
    SOURCES audit.cc coverage.cc unsupported_host.cc ${python_client_source}
    HEADERS cpu/model.h guests.h host/node_files.h python_client.h
    DEPS ${front_deps}
    PRIVATE_DEPS absl::strings)
  return()
endif()

# Nothing links it here. It is compiled, so that it keeps fitting its header.
add_library(sim_guest_elsewhere OBJECT unsupported_host.cc)
target_link_libraries(sim_guest_elsewhere PRIVATE wringer_options ${front_deps})

wringer_library(
  sim_guest_host
  SOURCES
    cpu/syscall_names.cc
    ${${CMAKE_SYSTEM_PROCESSOR}_sources}
    host/core_file.cc
    host/descriptor_passing.cc
    host/elf_file.cc
    host/memory_map.cc
    host/random_device.cc
    host/root_plan.cc
    host/sandbox.cc
    host/shared_page.cc
    host/spin_detector.cc
    host/shared_tmpfs.cc
    host/tracee.cc
    host/unwinder.cc
  HEADERS cpu/aarch64/absent_syscalls.h cpu/cpu.h cpu/model.h host/descriptor.h host/node_files.h
  DEPS engine_base sim_tracer absl::function_ref absl::statusor
  PRIVATE_DEPS absl::strings PkgConfig::dw)

wringer_library(
  sim_guest_kernel
  SOURCES
    audit.cc
    coverage.cc
    disk/data_directory.cc
    disk/volumes.cc
    kernel/breakpoints.cc
    kernel/syscall_table.cc
    kernel/closed_files.cc
    kernel/commands.cc
    kernel/compatibility_page.cc
    kernel/go_monitor.cc
    kernel/guest_clock.cc
    kernel/inspection.cc
    kernel/kernel.cc
    kernel/processes.cc
    kernel/scheduler.cc
    kernel/signal_delivery.cc
    kernel/start_log.cc
    kernel/thread.cc
    kernel/transfer.cc
    kernel/virtual_file.cc
  HEADERS guests.h
  DEPS ${front_deps} sim_guest_host
  PRIVATE_DEPS reports_history absl::str_format absl::strings)

wringer_library(
  sim_guest
  SOURCES
    syscalls/aio_syscalls.cc
    syscalls/sync_errors.cc
    syscalls/syscall_data.cc
    syscalls/syscalls.cc
    syscalls/container_syscalls.cc
    syscalls/file_syscalls.cc
    syscalls/futex_syscalls.cc
    syscalls/internet_socket.cc
    syscalls/ioctl_syscalls.cc
    syscalls/machine_syscalls.cc
    syscalls/netlink_socket.cc
    syscalls/network_interfaces.cc
    syscalls/path_tracking.cc
    syscalls/poll_syscalls.cc
    syscalls/privileged_syscalls.cc
    syscalls/proc_files.cc
    syscalls/process_syscalls.cc
    syscalls/signal_syscalls.cc
    syscalls/socket.cc
    syscalls/socket_syscalls.cc
    syscalls/stat_syscalls.cc
    syscalls/system_files.cc
    syscalls/tcp_socket.cc
    syscalls/time_syscalls.cc
    syscalls/transfer_syscalls.cc
    syscalls/udp_socket.cc
    supervisor/node_storage.cc
    supervisor/supervisor.cc
    ${python_client_source}
  HEADERS python_client.h
  DEPS sim_guest_kernel
  PRIVATE_DEPS absl::str_format absl::strings)
