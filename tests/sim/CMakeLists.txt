# Apart, so that the sanitizer presets build no more than this for sim_test.
pintle_library(pintle_sim_disk SOURCES disk.cc disk_damage.cc DEPS pintle_member)

pintle_library(pintle_sim_cluster
  SOURCES archive_location.cc archive_model.cc scripted_cluster.cc
    damage_clients.cc damage_simulation.cc record_copies.cc reference_store.cc
    auditor.cc changed_values.cc clients.cc fault_atlas.cc freshness.cc lease_users.cc network.cc operator.cc
    manifest_on_disk.cc peer_book.cc raft_checks.cc settings.cc sim_member.cc simulation.cc simulation_end.cc store_checks.cc
    timeline_simulation.cc watchers.cc
  COLD advised_operator.cc archive_change_checks.cc archive_checks.cc archive_simulation.cc
    archive_time_checks.cc archiving_clusters.cc commands.cc diagnosis_simulation.cc founding_simulation.cc site.cc
  DEPS pintle_sim_disk pintle_history pintle_health pintle_kind_filter pintle_leveldb pintle_raft_invariants absl::strings absl::str_format absl::time)

pintle_program(pintle-sim
  COLD main.cc fault_kinds.cc
  DEPS pintle_sim_cluster spdlog::spdlog CLI11::CLI11)

pintle_test(sim_test
  SOURCES disk_test.cc
  DEPS pintle_sim_disk)

pintle_test(sim_scripts_test
  SOURCES scripts_test.cc
  DEPS pintle_sim_cluster spdlog::spdlog)

# The fixed seeds 1 to 400, in parts that can use several cores; one in twenty is run twice, and must give the same history.
pintle_process_test(sim_seeds_from_1 LABELS short NEEDS pintle-sim COMMAND pintle-sim --seeds 100 --from 1)
foreach(from 101 201 301)
  pintle_process_test(sim_seeds_from_${from} LABELS sim NEEDS pintle-sim COMMAND pintle-sim --seeds 100 --from ${from})
endforeach()
# These seeds keep production's sizes and intervals (settings.h).
pintle_process_test(sim_default_options LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --seeds 12 --from 500)
set(here ${CMAKE_CURRENT_SOURCE_DIR})
# The same seed in two processes.
pintle_process_test(sim_same_seed_same_hash LABELS short NEEDS pintle-sim
  COMMAND ${here}/same_seed_same_hash $<TARGET_FILE:pintle-sim>)
# Four members that avoid leadership refuse the fifth, and split the vote.
pintle_process_test(sim_split_vote LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --seeds 1 --from 4004491)
# A lost write uncovers the valid manifest of a commit that a crash interrupted.
pintle_process_test(sim_uncovered_manifest LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --damage --seeds 1 --from 4007505)
# No member can tell whether the only copy of a record is live.
pintle_process_test(sim_ambiguous_copy LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --damage --seeds 1 --from 7001669)
# The manifest loses its last write, and the only newer segment is lost too.
pintle_process_test(sim_outdated_manifest LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --seeds 1 --from 445843407827 --members 3)
# A clone yields while its original is down.
pintle_process_test(sim_yielded_clone LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9000511)
# One member of the timeline to give up cannot be reached.
pintle_process_test(sim_unreachable_rival LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9000683)
# A leadership transfer fails right after the trial's write.
pintle_process_test(sim_election_after_trial LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9000691)
# A snapshot covers the point where two histories part, and its receiver then leads.
pintle_process_test(sim_fork_behind_snapshot LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9002849)
# Rolled-back members win every election, but the others reject their log.
pintle_process_test(sim_refuted_leader LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 71002474)
# The last member of a history has a hanging disk.
pintle_process_test(sim_hanging_history LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9100527)
# An emptied member waits for ever, because all its peers have moved.
pintle_process_test(sim_unreached_empty_member LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 954000817)
# A restored member is lost before it has published its name.
pintle_process_test(sim_lost_before_start LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 954005678)
# The archive's checks excuse some answers, so a bug could leave nothing to compare.
pintle_process_test(sim_archive_compares LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 4)
set_tests_properties(sim_archive_compares PROPERTIES PASS_REGULAR_EXPRESSION
  "OK: .* archived-changes-compared=[1-9].* archived-states-compared=[1-9].* archived-times-compared=[1-9].* archived-users-compared=[1-9]")
pintle_process_test(sim_founding LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --founding --seeds 60)
pintle_process_test(sim_founding_rest LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --founding --seeds 240 --from 61)
pintle_process_test(sim_archive LABELS undo NEEDS pintle-sim TIMEOUT 3600 COMMAND pintle-sim --archive --seeds 1000)
pintle_process_test(sim_diagnosis LABELS sim NEEDS pintle-sim TIMEOUT 1800 COMMAND pintle-sim --diagnosis --seeds 2000)

# Fresh seeds, and the command that runs them on a program that breaks in every way.
pintle_process_test(sim_soak LABELS soak NEEDS pintle-sim TIMEOUT 3600 ALONE COMMAND ${here}/../soak --no-build 3)
pintle_process_test(sim_soak_command LABELS e2e COMMAND ${here}/soak_test.py)

# The bugs that show that all this can fail (tests/canaries.md), and that they still fit into the sources.
pintle_process_test(sim_canaries LABELS canaries TIMEOUT 14400 ALONE COMMAND ${here}/run_canaries)
pintle_process_test(sim_canary_patches LABELS lint COMMAND ${here}/canary_patches.py)
pintle_process_test(sim_canary_patches_can_fail LABELS lint COMMAND ${here}/canary_patches_test.py)

# A crash at every named point, and at every write and sync of a short run.
pintle_process_test(sim_crash_points LABELS sim NEEDS pintle-sim TIMEOUT 2400
  COMMAND ${here}/crash_points $<TARGET_FILE:pintle-sim>)
pintle_process_test(sim_crash_at_every_operation LABELS e2e NEEDS pintle-sim
  COMMAND pintle-sim --seeds 1 --members 3 --seconds 1 --crash-at-every-op)
# The points that the sweep does not reach, by the tests that do.
pintle_process_test(sim_points_elsewhere LABELS sim NEEDS raft_test replica_test takeover_test
  COMMAND ${here}/points_elsewhere $<TARGET_FILE:raft_test> $<TARGET_FILE:replica_test> $<TARGET_FILE:takeover_test>)
set_tests_properties(sim_points_elsewhere PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
