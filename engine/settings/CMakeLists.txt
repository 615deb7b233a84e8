add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  engine_settings
  SOURCES
    binder.cc
    codecs.cc
    diagnostic.cc
    document.cc
    dump.cc
    names.cc
    parse_toml.cc
    passwords.cc
    schema.cc
    syntax_help.cc
    toml_text.cc
    units.cc
  HEADERS
    enum_names.h
    diagnostics_by_path.h
    shell_quoted.h
  DEPS
    engine_base
    absl::strings)
# Headers alone: their shared library needs a C++ runtime of its own.
target_include_directories(
  engine_settings SYSTEM
  PRIVATE
    $<TARGET_PROPERTY:tomlplusplus::tomlplusplus,INTERFACE_INCLUDE_DIRECTORIES>)
