include(process_tests.cmake)

# tests/README.md says what belongs where.
foreach(directory unit lib/checker sim fuzz tidy upstream e2e release cost)
  add_subdirectory(${directory})
endforeach()
