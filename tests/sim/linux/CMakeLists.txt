wringer_test(sim_guest_network_test SOURCES network_test.cc packet_capture_test.cc
             DEPS sim_guest_client)

wringer_test(sim_image_test SOURCES image_test.cc own_frames_test.cc
             DEPS sim_image sim_tracer absl::str_format)

if(NOT TARGET sim_guest_kernel)
  return()  # guests cannot run on this kind of machine
endif()

# Without sanitizers: these change which system calls a program makes.
add_executable(guest_programs programs/files.cc programs/machine.cc programs/main.cc
                              programs/signals.cc programs/sockets.cc)
target_include_directories(guest_programs PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(guest_programs PRIVATE wringer_options)
target_compile_options(guest_programs PRIVATE -fno-sanitize=all -O1)
target_link_options(guest_programs PRIVATE -fno-sanitize=all)

# Without optimisation, so that no function is inlined or ends in a tail call.
add_executable(guest_debuggee programs/debuggee.cc)
target_link_libraries(guest_debuggee PRIVATE wringer_options)
target_compile_options(guest_debuggee PRIVATE -fno-sanitize=all -O0)
target_link_options(guest_debuggee PRIVATE -fno-sanitize=all)

# Static, so that it can be the only file of an image.
add_executable(guest_contained programs/contained.cc)
target_link_libraries(guest_contained PRIVATE wringer_options)
target_compile_options(guest_contained PRIVATE -fno-sanitize=all -O1)
target_link_options(guest_contained PRIVATE -fno-sanitize=all -static)

# The coverage runtime makes system calls, too.
if(WR_COVERAGE)
  foreach(guest guest_programs guest_debuggee guest_contained)
    target_compile_options(${guest} PRIVATE -fno-profile-instr-generate -fno-coverage-mapping)
    target_link_options(${guest} PRIVATE -noprofilelib)
  endforeach()
endif()

# Not compile definitions, which would not fit the precompiled header.
file(GENERATE OUTPUT built_programs.cc CONTENT "
namespace wringer::sim::guest {
extern const char kBuiltContained[] = \"$<TARGET_FILE:guest_contained>\";
extern const char kBuiltDebuggee[] = \"$<TARGET_FILE:guest_debuggee>\";
extern const char kBuiltPrograms[] = \"$<TARGET_FILE:guest_programs>\";
extern const char kBuiltWringerd[] = \"$<TARGET_FILE:wringerd>\";
}
")
wringer_test(
  sim_guest_test
  SOURCES containers_test.cc debugging_test.cc guest_cluster.cc servers_test.cc supervisor_test.cc
          symbols_test.cc
          ${CMAKE_CURRENT_BINARY_DIR}/built_programs.cc
  DEPS sim_guest sim_guest_client tests_source_path
  LABEL sim)
set_tests_properties(sim_guest_test PROPERTIES SKIP_RETURN_CODE 77)
add_dependencies(sim_guest_test guest_contained guest_debuggee guest_programs wringerd)
