# Apart, so that the sanitizer presets build no more than this for sim_test.
pintle_library(pintle_sim_disk SOURCES disk.cc disk_damage.cc DEPS pintle_member)

pintle_library(pintle_sim_cluster
  SOURCES archive_checks.cc archive_simulation.cc scripted_cluster.cc
    auditor.cc changed_values.cc clients.cc fault_atlas.cc freshness.cc lease_users.cc network.cc operator.cc
    peer_book.cc raft_checks.cc settings.cc sim_member.cc simulation.cc simulation_end.cc store_checks.cc
    timeline_simulation.cc watchers.cc
  DEPS pintle_sim_disk pintle_history pintle_archive pintle_raft_invariants absl::strings absl::str_format absl::time)

pintle_program(pintle-sim
  COLD main.cc fault_kinds.cc
  DEPS pintle_sim_cluster spdlog::spdlog CLI11::CLI11)

pintle_test(sim_test
  SOURCES disk_test.cc
  DEPS pintle_sim_disk)

# The fixed seeds 1 to 400, in parts that can use several cores; one in twenty is run twice, and must give the same history.
foreach(from 1 101 201 301)
  add_test(NAME sim_seeds_from_${from} COMMAND pintle-sim --seeds 100 --from ${from})
  set_tests_properties(sim_seeds_from_${from} PROPERTIES TIMEOUT 900 COST 55 LABELS "sim;extended")
endforeach()
set_property(TEST sim_seeds_from_1 PROPERTY LABELS sim short)
# The same seed in two processes.
add_test(NAME sim_same_seed_same_hash
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_seed_same_hash $<TARGET_FILE:pintle-sim>)
set_tests_properties(sim_same_seed_same_hash PROPERTIES TIMEOUT 300 LABELS "sim;short")
# The command that runs fresh ones, on a program that breaks in every way.
add_test(NAME sim_soak_command COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/soak_test.py)
set_tests_properties(sim_soak_command PROPERTIES TIMEOUT 120 LABELS sim)
# The bugs that show that all this can fail still fit into the sources (tests/canaries.md).
add_test(NAME sim_canary_patches COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/canary_patches.py)
add_test(NAME sim_canary_patches_can_fail COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/canary_patches_test.py)
set_tests_properties(sim_canary_patches sim_canary_patches_can_fail PROPERTIES TIMEOUT 60 LABELS sim)
# A crash at every named point, and at every write and sync of a short run.
add_test(NAME sim_crash_points
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/crash_points $<TARGET_FILE:pintle-sim>)
set_tests_properties(sim_crash_points PROPERTIES TIMEOUT 2400 COST 390 LABELS "sim;extended")
add_test(NAME sim_crash_at_every_operation
  COMMAND pintle-sim --seeds 1 --members 3 --seconds 1 --crash-at-every-op)
set_tests_properties(sim_crash_at_every_operation PROPERTIES TIMEOUT 600 LABELS sim)
# The points that the sweep does not reach, by the tests that do.
add_test(NAME sim_points_elsewhere
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/points_elsewhere $<TARGET_FILE:raft_test> $<TARGET_FILE:replica_test> $<TARGET_FILE:takeover_test>
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(sim_points_elsewhere PROPERTIES TIMEOUT 300 LABELS sim)
