# Apart, so that the sanitizer presets build no more than this for sim_test.
pintle_library(pintle_sim_disk SOURCES disk.cc disk_damage.cc DEPS pintle_member)

pintle_library(pintle_sim_cluster
  SOURCES archive_location.cc archive_model.cc scripted_cluster.cc
    damage_clients.cc damage_simulation.cc record_copies.cc reference_store.cc
    auditor.cc changed_values.cc clients.cc fault_atlas.cc freshness.cc lease_users.cc network.cc operator.cc
    manifest_on_disk.cc peer_book.cc raft_checks.cc settings.cc sim_member.cc simulation.cc simulation_end.cc store_checks.cc
    timeline_simulation.cc watchers.cc
  COLD advised_operator.cc archive_change_checks.cc archive_checks.cc archive_simulation.cc
    commands.cc diagnosis_simulation.cc founding_simulation.cc site.cc
  DEPS pintle_sim_disk pintle_history pintle_health pintle_leveldb pintle_raft_invariants absl::strings absl::str_format absl::time)

pintle_program(pintle-sim
  COLD main.cc fault_kinds.cc
  DEPS pintle_sim_cluster spdlog::spdlog CLI11::CLI11)

pintle_test(sim_test
  SOURCES disk_test.cc
  DEPS pintle_sim_disk)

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
# A snapshot arrives while a former leader's archiver waits for a quorum.
pintle_process_test(sim_archive_after_snapshot LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 3000762)
# A series without a base was written under a clock that ran ahead of its successor's.
pintle_process_test(sim_archive_unfinished_ancestor LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 976461098)
# A lost segment is uploaded again with late times, and only an overlapping one has the exact times.
pintle_process_test(sim_archive_late_overlap LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 349123458)
# A revision that a recovery left behind is asked for, and the new timeline has lost its only base.
pintle_process_test(sim_archive_left_behind LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 730000309)
# A series that was given up is dated in the future, and retention removes all that overlapped it.
pintle_process_test(sim_archive_future_series LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 740000056)
# A series was given up, and its successor ends under a clock that is behind.
pintle_process_test(sim_archive_successor_behind LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 555000195)
# The same, and the series that was given up has no base.
pintle_process_test(sim_archive_false_start LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 556001942)
# A series that was given up ends inside a gap of its successor.
pintle_process_test(sim_archive_overtaken_series LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 556003809)
# Every file of a series that was given up is corrupt.
pintle_process_test(sim_archive_unreadable_series LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758396574)
# A base is corrupt, and only a series that was given up has the revision.
pintle_process_test(sim_archive_base_in_other_series LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758391110)
# A series that was given up adds a gap before the leader's own.
pintle_process_test(sim_archive_gap_before_series LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758397298)
# The changes are read after a recovery whose timeline has lost its only base.
pintle_process_test(sim_archive_changes_left_behind LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758393366)
# A corrupt segment is named by a late time.
pintle_process_test(sim_archive_corrupt_late_segment LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758389842)
# Late times are followed by those of a clock that is ahead.
pintle_process_test(sim_archive_late_then_ahead LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 193758387634)
# Members date one revision slightly differently, and later a clock falls behind.
pintle_process_test(sim_archive_jitter_before_step LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 555000851)
# A clock that is ahead dates the writes that a recovery leaves behind.
pintle_process_test(sim_archive_misdated_ancestor LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 557000484)
# A recovered cluster ends under a clock that is behind.
pintle_process_test(sim_archive_recovery_behind LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 557001403)
# Exact times follow a later upper bound, and no others follow soon.
pintle_process_test(sim_archive_step_after_late LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 557003932)
# A base is completed by an upload from before a crash.
pintle_process_test(sim_archive_base_after_crash LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 557004393)
# The same, while the restarted member is removing it.
pintle_process_test(sim_archive_removal_after_crash LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 558009389)
# A clock that is behind dates the late marks of earlier writes.
pintle_process_test(sim_archive_late_and_behind LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 558001285)
# A series that was given up closes a gap of the leader's.
pintle_process_test(sim_archive_gap_closed_elsewhere LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 558008390)
# A series must be named, and the newest timeline has lost its only base.
pintle_process_test(sim_archive_refusal_without_base LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 558006852)
# Only late marks follow the files of a clock that is behind.
pintle_process_test(sim_archive_behind_then_late LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 559006553)
# A recovered cluster ends under a clock that is behind, and loses its only base.
pintle_process_test(sim_archive_behind_without_base LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 559008050)
# Wrong clocks put a time at the end of a series.
pintle_process_test(sim_archive_misdated_into_end LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 560003991)
# A series that was given up ends in a gap, and a clock that is behind dates its successor.
pintle_process_test(sim_archive_false_start_in_gap LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 560006326)
# A series that was given up is dated in the future, and the only segment with its end is corrupt.
pintle_process_test(sim_archive_corrupt_overlap LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 1 --from 349683308126)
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
# The last member of a history has a hanging disk.
pintle_process_test(sim_hanging_history LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --diagnosis --seeds 1 --from 9100527)
# The archive's checks excuse some answers, so a bug could leave nothing to compare.
pintle_process_test(sim_archive_compares LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --archive --seeds 4)
set_tests_properties(sim_archive_compares PROPERTIES PASS_REGULAR_EXPRESSION
  "OK: .* archived-changes-compared=[1-9].* archived-states-compared=[1-9].* archived-times-compared=[1-9]")
pintle_process_test(sim_founding LABELS e2e NEEDS pintle-sim COMMAND pintle-sim --founding --seeds 300)
pintle_process_test(sim_archive LABELS undo NEEDS pintle-sim TIMEOUT 3600 COMMAND pintle-sim --archive --seeds 1000)
pintle_process_test(sim_diagnosis LABELS sim NEEDS pintle-sim TIMEOUT 1800 COMMAND pintle-sim --diagnosis --seeds 2000)

# Fresh seeds, and the command that runs them on a program that breaks in every way.
pintle_process_test(sim_soak LABELS soak NEEDS pintle-sim TIMEOUT 3600 ALONE COMMAND ${here}/../soak --no-build 30)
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
