pintle_test(client_test
  SOURCES deployment_test.cc informer_test.cc kube_client_test.cc leader_election_test.cc reconcile_test.cc
          work_queue_test.cc controllers_test.cc disruption_test.cc slices_test.cc
          cluster_config_test.cc fairness_test.cc garbage_collector_test.cc node_lifecycle_test.cc
          scheduler_test.cc scheduling_test.cc certificate_expiry_test.cc plan_test.cc simulated_volumes_test.cc
  THREADED loopback_test.cc
  SUPPORT fake_api_server.cc
  DEPS pintle_controllers yaml-cpp)
