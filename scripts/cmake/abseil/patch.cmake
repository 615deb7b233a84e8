# Gives every user of Abseil the header `ciso646` of this directory. The build and
# find_package(wringer) include this file after they have found Abseil.
target_include_directories(absl::config SYSTEM INTERFACE ${CMAKE_CURRENT_LIST_DIR})
