# pintle_process_test(<name> LABELS … COMMAND … [TIMEOUT <seconds>]): one ctest entry that runs real processes.
# Exit status 77 skips it. The label `short` puts it into the short tests/run, where it must work with Debian's packages
# alone, as an ordinary user and on a busy machine. The other labels say what it covers.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(pintle_process_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "LABELS;COMMAND" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" SKIP_RETURN_CODE 77
    ENVIRONMENT "PINTLE_BINARY=${CMAKE_BINARY_DIR}/pintle;PINTLE_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()
