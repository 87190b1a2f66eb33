# Pintle beside a real etcd where it is not gRPC: README.md. Real processes, so not in the sanitizer presets.
if(NOT PINTLE_BENCH OR NOT TARGET pintle)
  return()
endif()
foreach(series 3.4 3.5)
  string(REPLACE . _ name surface_${series})
  pintle_process_test(${name} LABELS etcd NEEDS pintle
    COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run --release ${series})
endforeach()
pintle_process_test(surface_headers LABELS etcd NEEDS pintle COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/headers)
# Some of the command lines that they try have a fixed port.
set_property(TEST surface_3_4 surface_3_5 APPEND PROPERTY RESOURCE_LOCK surface_port)
