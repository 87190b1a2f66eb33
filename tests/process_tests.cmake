# pintle_process_test(<name> LABELS … COMMAND … [TIMEOUT <seconds>]): one ctest entry that runs real processes.
# Exit status 77 skips it. The label `short` puts it into the short tests/run, where it must work with Debian's packages
# alone, as an ordinary user and on a busy machine. CI may leave out those labelled `extended`. The other labels say what it covers.
set(PINTLE_PYTHON ${CMAKE_SOURCE_DIR}/tests/python)

# Rough seconds of the long tests. ctest starts the highest COST first, and has no measurements in a fresh clone.
set(pintle_test_seconds
  e2e_nodes=400 install_package=150 oracle=220 oracle_side_by_side=70 oracle_store_1_20=50 oracle_store_1_34=50
  cost=110 e2e_page=90 e2e_etcdctl_commands=80 install_client=70
  e2e_search_routes=55 e2e_search_other_fields=55 e2e_search_pod_fields=30 e2e_search_crowds=30
  e2e_take_over=60 e2e_faults_storage=60 differential_3_4=60 differential_3_5=60 surface_3_4=50 surface_3_5=50
  e2e_disk_space=50 e2e_watch_history=40 e2e_faults_snapshots=40 e2e_plaintext_removal=40 e2e_many_leases=35
  e2e_faults_behind=35 e2e_hostile=30 e2e_fair=30 e2e_faults_network=30 e2e_faults_process=30 e2e_membership=30 e2e_deployment=30
  e2e_timelines=60 e2e_migration_proofs=55 e2e_diagnosis=25
  e2e_archive_series=100 e2e_undo=100 e2e_archive=75 e2e_archive_s3=55 e2e_undo_upstream=25
  e2e_operations=30 e2e_etcd_guard=30 e2e_failures=25 e2e_kubectl=25 e2e_kubectl_files=25 e2e_tls=25 e2e_webhooks=25)

function(pintle_process_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "LABELS;COMMAND" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  # GOGC: kubectl, etcdctl, etcd and kube-apiserver spend less time on garbage collection.
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" SKIP_RETURN_CODE 77 ENVIRONMENT
    "PINTLE_BINARY=${CMAKE_BINARY_DIR}/pintle;PINTLE_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1;GOGC=400")
  if(";${pintle_test_seconds}" MATCHES ";${name}=([0-9]+)")
    set_tests_properties(${name} PROPERTIES COST ${CMAKE_MATCH_1})
  endif()
endfunction()
