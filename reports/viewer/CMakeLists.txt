add_compile_options(${WR_RARE_FLAGS})

# template.html comes from src/ by `npm run build`; see README.md.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/template.html)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/template.cc)
add_custom_command(
  OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DPAGE=${page} -DOUT=${embedded} -P
          ${PROJECT_SOURCE_DIR}/scripts/cmake/embed_page.cmake
  DEPENDS ${page} ${PROJECT_SOURCE_DIR}/scripts/cmake/embed_page.cmake
  COMMENT "Embedding the page" VERBATIM)
wringer_library(reports_viewer SOURCES ${embedded} HEADERS template.h DEPS
                reports_history)
