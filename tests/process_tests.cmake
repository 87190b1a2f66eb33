# pintle_process_test(<name> LABELS … [NEEDS …] COMMAND … [TIMEOUT <seconds>] [ALONE]): one ctest entry that runs real
# processes. NEEDS are the targets that it runs. Exit status 77 skips it.
#
# A label puts it into one of the two lists: .ci/run's, or a part of .ci/full. With the label `short` it is in the plain
# tests/run, where it must work with Debian's packages alone, as an ordinary user and on a busy machine.
set(PINTLE_PYTHON ${CMAKE_SOURCE_DIR}/tests/python)

function(pintle_process_test name)
  cmake_parse_arguments(ARG "ALONE" "TIMEOUT" "LABELS;NEEDS;COMMAND" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 900)
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  pintle_describe_test(${name} "${ARG_LABELS}" ${ARG_NEEDS})
  # GOGC: kubectl, etcdctl, etcd and kube-apiserver spend less time on garbage collection.
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} RUN_SERIAL ${ARG_ALONE} SKIP_RETURN_CODE 77 ENVIRONMENT
    "PINTLE_BINARY=${CMAKE_BINARY_DIR}/pintle;PINTLE_BUILD=${CMAKE_BINARY_DIR};GOGC=400")
endfunction()
