# The façade: kinds and documents in resources/, the machinery here.
add_subdirectory(authorization)
add_subdirectory(resources)

pintle_test(kube_test
  SOURCES
    admission/face_classes_test.cc
    admission/face_limits_test.cc
    admission/face_node_admission_test.cc
    admission/webhook_response_test.cc
    admission/face_policies_test.cc
    admission/face_quota_test.cc
    admission/face_security_test.cc
    allocator/allocation_test.cc
    allocator/face_address_repair_test.cc
    allocator/face_service_test.cc
    apiextensions/face_crd_conformance_test.cc
    apiextensions/face_crd_changes_test.cc
    apiextensions/face_custom_test.cc
    audit/face_audit_test.cc
    authentication/face_authentication_test.cc
    cel/cel_test.cc
    controlplane/compactor_test.cc
    controlplane/face_bootstrap_test.cc
    custom/custom_values_test.cc
    flowcontrol/fair_semaphore_test.cc
    flowcontrol/flow_control_test.cc
    handlers/face_access_test.cc
    handlers/face_delete_test.cc
    handlers/face_kinds_test.cc
    handlers/face_owners_test.cc
    handlers/face_read_test.cc
    handlers/face_watch_test.cc
    handlers/face_write_test.cc
    handlers/face_updates_test.cc
    handlers/face_zero_values_test.cc
    handlers/write_pipeline_test.cc
    meta/patch_test.cc
    openapi/json_write_test.cc
    openapi/protobuf_test.cc
    openapi/transcoder_test.cc
    ownership/creator_test.cc
    ownership/ownership_test.cc
    request/request_test.cc
    request/yaml_test.cc
    storage/face_stored_values_test.cc
    storage/encryption_test.cc
    subresources/face_eviction_test.cc
    subresources/pod_changes_test.cc
    subresources/proxy_test.cc
  DEPS pintle_kube)

pintle_test(kube_selection_test
  SOURCES
    metrics/face_metrics_test.cc
    selection/change_feed_test.cc
    selection/face_selection_test.cc
    selection/projection_test.cc
  THREADED selection/index_model_test.cc
  DEPS pintle_kube)
