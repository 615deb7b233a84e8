# Real processes, disks and sockets: bounded, on 127.0.0.1, in temporary folders.
# With -v, unittest prints the reason for each case that it skips.
wringer_add_test(NAME real.wringerd
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/wringerd_test.py -v
                         $<TARGET_FILE:wringerd>)
wringer_add_test(NAME real.expiry
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/expiry_test.py -v
                         $<TARGET_FILE:wringerd>)
set_tests_properties(
  real.expiry PROPERTIES LABELS real ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
wringer_add_test(NAME real.last_copy
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/last_copy_test.py -v
                         $<TARGET_FILE:wringerd>)
set_tests_properties(
  real.last_copy PROPERTIES LABELS real ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
wringer_add_test(NAME real.groups
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/groups_test.py -v
                         $<TARGET_FILE:wringerd>)
wringer_add_test(NAME real.clients
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/clients_test.py -v
                         $<TARGET_FILE:wringerd>)
foreach(name deploy disaster health hosts security)
  wringer_add_test(NAME real.${name}
                   COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v
                           $<TARGET_FILE:wringer> $<TARGET_FILE:wringerd>)
endforeach()
wringer_add_test(NAME real.tls
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py -v
                         $<TARGET_FILE:wringerd>)
wringer_add_test(NAME real.upgrade
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py -v
                         $<TARGET_FILE:wringerd>)
set(stored python3 ${CMAKE_CURRENT_SOURCE_DIR}/stored_test.py -v)
set(programs $<TARGET_FILE:wringer> $<TARGET_FILE:wringerd>)
wringer_add_test(NAME real.stored COMMAND ${stored} Database Simulator ${programs})
wringer_add_test(NAME real.stored_bundles COMMAND with_guests ${stored} Bundles ${programs})
set_tests_properties(
  real.stored real.stored_bundles
  PROPERTIES LABELS real SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
# `scripts/checks/kill-test --events 1000` takes longer.
wringer_add_test(NAME real.kill
                 COMMAND ${CMAKE_SOURCE_DIR}/scripts/checks/kill-test $<TARGET_FILE:wringer>
                         --events 8 --seed 1)
set_tests_properties(
  real.wringerd real.groups real.clients real.deploy real.tls real.upgrade
  real.disaster real.health real.hosts real.security real.kill
  PROPERTIES LABELS real ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
# It waits most of the time, so it starts first, beside the others.
set_tests_properties(real.deploy PROPERTIES COST 1000)
