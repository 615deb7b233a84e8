# `cmake --install` puts the binaries, libraries and headers in place, and what
# find_package(wringer) needs to find them.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

get_property(libraries GLOBAL PROPERTY WR_LIBRARIES)
install(
  TARGETS ${libraries}
  EXPORT wringer
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}
  FILE_SET HEADERS DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(TARGETS wringer wringerd)
# All that is installed, without the tests.
add_custom_target(product)
add_dependencies(product ${libraries} wringer wringerd)
# Headers include these tables.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/engine ${PROJECT_SOURCE_DIR}/sim
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} FILES_MATCHING PATTERN "*.def")

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/wringer)
install(EXPORT wringer NAMESPACE wringer:: FILE wringer-targets.cmake
        DESTINATION ${package})
install(DIRECTORY ${CMAKE_CURRENT_LIST_DIR}/abseil DESTINATION ${package})
write_basic_package_version_file(${PROJECT_BINARY_DIR}/wringer-config-version.cmake
                                 COMPATIBILITY SameMinorVersion)
install(FILES ${CMAKE_CURRENT_LIST_DIR}/wringer-config.cmake
              ${PROJECT_BINARY_DIR}/wringer-config-version.cmake
        DESTINATION ${package})
