# Rough seconds of the long tests. ctest starts the longest first, and has no measurements in a fresh clone.
set(pintle_test_seconds
  # .ci/run
  clang_tidy_of_new_files=300 replica_test=250 e2e_replacing_data=240 e2e_backup_places=220 e2e_archive_clones=200
  e2e_chart_pods=200 archive_test=185 e2e_live_migration=140 kube_test=130 e2e_disk_space=115 kube_selection_test=115
  e2e_archive_series=110 e2e_timelines=105 e2e_archive=105 e2e_migration_proofs=105 e2e_etcdctl_commands=100
  e2e_starts_and_stops=95 e2e_founding=95 e2e_isolation=95 e2e_faults_storage=95 e2e_cluster_setup=90 e2e_history=85
  client_test=75 e2e_full_store=75 e2e_faults_network=70 e2e_node_connections=70 e2e_faults_snapshots=65 e2e_health=65
  model_test=65 e2e_archive_s3=65 e2e_top=65 sim_seeds_from_1=60 net_tests=60 e2e_take_over=60 e2e_command_table=55
  upgrade_data=55 e2e_operations=55 oracle_quick=55 e2e_archive_times=55 e2e_undo_commands=55 e2e_setting_pairs=55
  e2e_archive_recovery=55 watch_test=50 e2e_record_repair=50 e2e_faults_process=50 kv_test=50 undo_model_test=45
  e2e_undo_upstream=45 e2e_key_rotation=40 e2e_epochs=40 e2e_foreign_store=40 sim_scripts_test=40 e2e_faults_behind=40
  kube_authorization_test=40 e2e_undo=40 e2e_hostile=35 tidy=35 lint_python=35 storage_test=30 e2e_remote_status=30
  e2e_read_path=30 e2e_kubectl_files=30 e2e_fleet=30 e2e_request_log=30 e2e_upstream_controllers=30 e2e_many_leases=30
  e2e_salvage=30 oracle_raw_http=30 e2e_watch_history=30 e2e_faults_rolling=30 oracle_metrics=30 e2e_copies=25 e2e_deployment=25
  e2e_tails=25 backup_test=25
  # .ci/full
  sim_diagnosis=400 sim_archive=400 sim_crash_points=390 oracle_new_seed=220 surface_3_4=200 surface_3_5=200 oracle_rest=170
  cost=110 e2e_undo_apply=80 e2e_undo_selection=80 oracle_side_by_side=70 differential_3_4=60 differential_3_5=60
  e2e_search_routes=55 e2e_search_other_fields=55 e2e_archive_trouble=50 oracle_store_1_20=50 oracle_store_1_34=50
  e2e_search_pod_fields=30 e2e_search_crowds=30)
