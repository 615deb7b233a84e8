# A project of somebody else: it knows where wringer is installed, and no more.
cmake_minimum_required(VERSION 4.4)
project(capitals LANGUAGES CXX C)
find_package(wringer 0.4 REQUIRED)
add_executable(capitals ${SOURCE})
target_compile_features(capitals PRIVATE cxx_std_23)
target_link_libraries(capitals PRIVATE wringer::engine_posix
                                       wringer::engine_storage)
