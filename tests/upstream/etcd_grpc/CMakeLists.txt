# Pintle beside a real etcd: README.md. The servers are real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
pintle_program(pintle-differential
  COLD main.cc side.cc snapshot.cc method.cc names.cc comparison.cc watches.cc
    generator.cc generator_auth.cc generator_other.cc generator_damage.cc not_asked.cc differences.cc crashes.cc
  DEPS pintle_etcd absl::strings absl::statusor absl::time CLI11::CLI11)

foreach(series 3.4 3.5)
  string(REPLACE . _ name differential_${series})
  pintle_process_test(${name} LABELS etcd NEEDS pintle pintle-differential TIMEOUT 1800
    COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run --release ${series} --requests 50000)
endforeach()
pintle_process_test(differential_stopped LABELS etcd NEEDS pintle pintle-differential
  COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/stopped_test.py)
