# Rough seconds of the long tests. ctest starts the longest first, and has no measurements in a fresh clone.
set(pintle_test_seconds
  # tests/run
  sim_seeds_from_1=80 e2e_take_over=70 kv_test=60 e2e_etcd_guard=35 e2e_kubectl_files=30 e2e_deployment=30 e2e_kubectl=25
  e2e_encryption=20 e2e_undo_deletion=20 e2e_envtest=20 e2e_tls=20 raft_test=20 storage_test=20 watch_test=20
  # .ci/run
  clang_tidy_of_new_files=500 kube_test=130 replica_test=120 upgrade_data=110 oracle_quick=95 e2e_archive=85 e2e_full_store=65
  e2e_migration_proofs=60 e2e_plaintext_removal=60 e2e_archive_s3=55 e2e_timelines=55 e2e_faults_behind=50 e2e_faults_network=50
  e2e_three_machines=45 e2e_watch_history=45 lint_python=45 e2e_archive_recovery=45 e2e_faults_process=40 e2e_hostile=40
  e2e_key_rotation=40 e2e_history=40 e2e_undo_upstream=40 e2e_fair=35 e2e_kms=35 e2e_oidc=35 e2e_operations=35 tidy=35
  e2e_divergence=30 e2e_many_leases=30 e2e_membership=30 e2e_undo=30 e2e_webhook_overload=30 kube_selection_test=30 net_tests=30
  e2e_undo_random=30
  # .ci/full
  e2e_chart_pods=420 e2e_replacing_data=150 e2e_disk_space=150 e2e_live_migration=140 e2e_archive_series=105 e2e_isolation=100
  e2e_etcdctl_commands=95 e2e_cluster_setup=90 e2e_faults_storage=85 e2e_faults_snapshots=75
  e2e_undo_apply=80 e2e_undo_selection=80 e2e_archive_trouble=50
  sim_crash_points=390 oracle_new_seed=220 oracle_rest=170 cost=110 oracle_side_by_side=70 differential_3_4=60
  differential_3_5=60 e2e_search_routes=55 e2e_search_other_fields=55 oracle_store_1_20=50 oracle_store_1_34=50
  surface_3_4=50 surface_3_5=50 e2e_search_pod_fields=30 e2e_search_crowds=30)
