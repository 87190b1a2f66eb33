# Rough seconds of the long tests. ctest starts the longest first, and has no measurements in a fresh clone.
set(pintle_test_seconds
  clang_tidy_of_new_files=500 sim_crash_points=390 e2e_nodes=400 install_package=150 oracle_rest=170 oracle_quick=60
  oracle_side_by_side=70 oracle_store_1_20=50 oracle_store_1_34=50 sim_seeds_from_1=55
  kube_test=60 replica_test=50 raft_test=40 kv_test=30 storage_test=30 kube_selection_test=30 net_tests=30
  cost=110 e2e_page=90 e2e_etcdctl_commands=80 install_client=70 upgrade_data=45
  e2e_search_routes=55 e2e_search_other_fields=55 e2e_search_pod_fields=30 e2e_search_crowds=30
  e2e_take_over=60 e2e_faults_storage=60 differential_3_4=60 differential_3_5=60 surface_3_4=50 surface_3_5=50
  e2e_disk_space=50 e2e_watch_history=40 e2e_faults_snapshots=40 e2e_plaintext_removal=40 e2e_many_leases=35
  e2e_faults_behind=35 e2e_hostile=30 e2e_faults_network=30 e2e_faults_process=30 e2e_membership=30 e2e_deployment=30
  e2e_timelines=60 e2e_migration_proofs=55 e2e_diagnosis=25
  e2e_archive_series=100 e2e_undo=100 e2e_archive=75 e2e_archive_s3=55 e2e_undo_upstream=25
  e2e_operations=30 e2e_etcd_guard=30 e2e_failures=25 e2e_kubectl=25 e2e_kubectl_files=25 e2e_tls=25 e2e_webhooks=25)
