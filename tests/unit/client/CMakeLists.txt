pintle_test(client_test
  SOURCES deployment_test.cc informer_test.cc kube_client_test.cc leader_election_test.cc reconcile_test.cc
          work_queue_test.cc controllers_test.cc disruption_test.cc slices_test.cc
          cluster_config_test.cc fairness_test.cc garbage_collector_test.cc node_lifecycle_test.cc
          scheduler_test.cc scheduling_test.cc certificate_expiry_test.cc plan_test.cc simulated_volumes_test.cc
          sick_cluster_test.cc
  THREADED loopback_test.cc
  SUPPORT fake_api_server.cc
  DEPS pintle_controllers)

# Real processes, so not in the sanitizer presets.
if(PINTLE_BENCH AND TARGET pintle)
  add_executable(live_controller live_controller.cc release_1_2_program.cc)
  target_include_directories(live_controller SYSTEM PRIVATE ${CMAKE_BINARY_DIR}/include)
  target_compile_options(live_controller PRIVATE -O0 -Wall -Wextra -Werror)
  target_link_libraries(live_controller PRIVATE pintle_client)
  pintle_process_test(oracle_client LABELS oracle NEEDS pintle live_controller
    COMMAND ${PINTLE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/test_live.py)
endif()
