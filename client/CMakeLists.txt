# The client side: the Kubernetes client with informers and work queues, and the controllers built on it.
pintle_library(pintle_client
  SOURCES
    api_request.cc
    cluster_config.cc
    config_file.cc
    connection.cc
    controllers/framework/controller.cc
    controllers/framework/plan.cc
    controllers/framework/run_controllers.cc
    event_recorder.cc
    informer.cc
    json.cc
    kube_client.cc
    leader_election.cc
    process.cc
    selectors.cc
    transport.cc
    work_queue.cc
  DEPS pintle_net absl::status absl::statusor absl::strings absl::time absl::any_invocable
    nlohmann_json::nlohmann_json
  PRIVATE_DEPS spdlog::spdlog yaml-cpp)

pintle_library(pintle_client_controllers
  SOURCES
    controllers/controller_choice.cc
    controllers/controller_set.cc
    controllers/controllers_main.cc
    controllers/deployment/deployment.cc
    controllers/deployment/deployment_reconcile.cc
    controllers/deployment/deployment_status.cc
    controllers/deployment/rolling_update.cc
    controllers/disruption/disruption.cc
    controllers/disruption/disruption_reconcile.cc
    controllers/endpoints/endpoint_parts.cc
    controllers/endpoints/endpoints.cc
    controllers/endpoints/endpoints_reconcile.cc
    controllers/endpoints/slices_reconcile.cc
    controllers/framework/discovery.cc
    controllers/framework/ownership.cc
    controllers/framework/pod_util.cc
    controllers/framework/taints.cc
    controllers/garbagecollector/garbage_collector.cc
    controllers/garbagecollector/garbage_reconcile.cc
    controllers/manager.cc
    controllers/namespace/namespace_defaults.cc
    controllers/namespace/namespace_status.cc
    controllers/namespace/namespaces.cc
    controllers/nodelifecycle/eviction_limiter.cc
    controllers/nodelifecycle/node_health.cc
    controllers/nodelifecycle/node_lifecycle.cc
    controllers/replicaset/replica_set.cc
    controllers/replicaset/replica_set_reconcile.cc
    controllers/scheduler/cluster_state.cc
    controllers/scheduler/host_ports.cc
    controllers/scheduler/matching.cc
    controllers/scheduler/pod_affinity.cc
    controllers/scheduler/pod_requests.cc
    controllers/scheduler/quantity.cc
    controllers/scheduler/scheduler.cc
    controllers/scheduler/scheduling.cc
    controllers/scheduler/topology_spread.cc
    controllers/scheduler/volumes.cc
    controllers/simulated/pod_completion.cc
    controllers/simulated/simulated_nodes.cc
    controllers/simulated/simulated_objects.cc
  DEPS pintle_client absl::int128
  PRIVATE_DEPS spdlog::spdlog CLI11::CLI11)
