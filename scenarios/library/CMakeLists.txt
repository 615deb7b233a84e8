# The examples of the C++ library. tests/sim/systems/library builds them.
set(examples register.cc two_phase_commit.cc)
list(TRANSFORM examples PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set_target_properties(sim_library PROPERTIES WR_EXAMPLES "${examples}")
