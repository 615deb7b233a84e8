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

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS wringer_client.py)
file(READ wringer_client.py python_client)
file(CONFIGURE OUTPUT python_client.cc @ONLY CONTENT [[
#include "sim/linux/python_client.h"
const char wringer::sim::guest::kPythonClientText[] = R"python(@python_client@)python";
]])
set(python_client_source ${CMAKE_CURRENT_BINARY_DIR}/python_client.cc)

set(front_deps engine_base sim_core sim_disk sim_guest_net sim_net sim_tracer
               absl::function_ref absl::status absl::statusor)

if(NOT CMAKE_SYSTEM_NAME STREQUAL Linux OR NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  wringer_library(
    sim_guest
    SOURCES audit.cc coverage.cc other_machines.cc ${python_client_source}
    HEADERS guests.h host/node_files.h python_client.h
    DEPS ${front_deps}
    PRIVATE_DEPS absl::strings)
  return()
endif()

# Nothing links it here. It is compiled, so that it keeps fitting its header.
add_library(sim_guest_elsewhere OBJECT other_machines.cc)
target_link_libraries(sim_guest_elsewhere PRIVATE wringer_options ${front_deps})

wringer_library(
  sim_guest_host
  SOURCES
    host/core_file.cc
    host/elf_file.cc
    host/memory_map.cc
    host/random_device.cc
    host/root_plan.cc
    host/sandbox.cc
    host/shared_page.cc
    host/spin_probe.cc
    host/storage.cc
    host/tracee.cc
    host/unwinder.cc
  HEADERS host/descriptor.h host/node_files.h
  DEPS engine_base sim_tracer absl::statusor
  PRIVATE_DEPS absl::strings PkgConfig::dw)

wringer_library(
  sim_guest_kernel
  SOURCES
    audit.cc
    coverage.cc
    disk/data_folder.cc
    disk/volumes.cc
    kernel/breakpoints.cc
    kernel/call_names.cc
    kernel/call_table.cc
    kernel/closed_files.cc
    kernel/commands.cc
    kernel/compatibility_page.cc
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
  PRIVATE_DEPS absl::str_format absl::strings)

wringer_library(
  sim_guest
  SOURCES
    calls/aio_calls.cc
    calls/call_data.cc
    calls/calls.cc
    calls/container_calls.cc
    calls/file_calls.cc
    calls/futex_calls.cc
    calls/internet_socket.cc
    calls/ioctl_calls.cc
    calls/machine_calls.cc
    calls/netlink_socket.cc
    calls/network_interfaces.cc
    calls/path_tracking.cc
    calls/poll_calls.cc
    calls/privileged_calls.cc
    calls/proc_files.cc
    calls/process_calls.cc
    calls/signal_calls.cc
    calls/socket.cc
    calls/socket_calls.cc
    calls/stat_calls.cc
    calls/system_files.cc
    calls/tcp_socket.cc
    calls/time_calls.cc
    calls/transfer_calls.cc
    calls/udp_socket.cc
    supervisor/node_storage.cc
    supervisor/supervisor.cc
    ${python_client_source}
  HEADERS python_client.h
  DEPS sim_guest_kernel
  PRIVATE_DEPS absl::str_format absl::strings)
