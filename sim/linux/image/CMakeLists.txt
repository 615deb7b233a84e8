add_compile_options(${WR_RARE_FLAGS})

# The shared libarchive loads libxml2 and ICU, which takes longer than a small
# run. From the static one, only tar, gzip and zstd are linked.
find_library(WR_LIBARCHIVE NAMES libarchive.a archive NAMES_PER_DIR
             HINTS ${archive_LIBDIR} REQUIRED)

wringer_library(
  sim_image
  SOURCES bundle.cc cache.cc image.cc resolve_path.cc sha256.cc tar_reader.cc tar_writer.cc
  DEPS engine_base absl::function_ref absl::status absl::statusor
  PRIVATE_DEPS reports_history sim_tracer absl::str_format absl::strings ${WR_LIBARCHIVE} OpenSSL::Crypto
               PkgConfig::zstd ZLIB::ZLIB)
target_include_directories(sim_image SYSTEM PRIVATE ${archive_INCLUDE_DIRS})
