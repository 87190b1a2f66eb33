# The façade: kinds (resources), their shapes (openapi) and documents (apidocs), and the machinery over both.
add_subdirectory(formats)
add_subdirectory(openapi)
add_subdirectory(cel)
add_subdirectory(resources)
add_subdirectory(apidocs)
add_subdirectory(custom)
add_subdirectory(ownership)

# gitCommit of /version: zeros outside a checkout. A new commit re-runs CMake, and compiles only this file.
execute_process(COMMAND git rev-parse HEAD --git-path logs/HEAD WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  OUTPUT_VARIABLE git_output ERROR_QUIET)
string(REPEAT 0 40 commit)
if(git_output MATCHES "^([0-9a-f]+)\n([^\n]+)")
  set(commit ${CMAKE_MATCH_1})
  get_filename_component(git_log ${CMAKE_MATCH_2} ABSOLUTE BASE_DIR ${PROJECT_SOURCE_DIR})
  if(EXISTS ${git_log})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_log})
  endif()
endif()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/build_commit.cc @ONLY CONTENT
"#include \"server/kube/request/build_commit.h\"

const char* pintle::server::kube::BuildCommit() { return \"pintle-@PROJECT_VERSION@+@commit@\"; }
")
pintle_library(pintle_kube_commit SOURCES ${CMAKE_CURRENT_BINARY_DIR}/build_commit.cc)

pintle_library(pintle_server_kube
  SOURCES
    admission/admission.cc
    admission/admission_request.cc
    admission/amounts.cc
    admission/announce_rule.cc
    admission/certificate_requests.cc
    admission/claim_resize.cc
    admission/default_classes.cc
    admission/default_tolerations.cc
    admission/expression_input.cc
    admission/first_marks.cc
    admission/limit_ranger.cc
    admission/matched_version.cc
    admission/namespace_lifecycle.cc
    admission/node_restriction.cc
    admission/plugins.cc
    admission/pod_accounts.cc
    admission/pod_classes.cc
    admission/pod_security.cc
    admission/pod_standards.cc
    admission/pod_standards_baseline.cc
    admission/pod_standards_restricted.cc
    admission/policy/policy.cc
    admission/policy/policy_review.cc
    admission/policy/policy_set.cc
    admission/quota_count.cc
    admission/quota_usage.cc
    admission/quotas.cc
    admission/steps.cc
    admission/webhook/admission_review.cc
    admission/webhook/callee_client.cc
    admission/webhook/webhook.cc
    admission/webhook/webhook_set.cc
    admission/webhook/write_matcher.cc
    allocator/range_allocation.cc
    allocator/service_addresses.cc
    allocator/service_families.cc
    apiextensions/conversions.cc
    apiextensions/custom_kinds.cc
    apiextensions/definition_cleanup.cc
    apiextensions/definition_status.cc
    apiextensions/name_retry.cc
    audit/audit.cc
    authentication/bootstrap_tokens.cc
    authentication/oidc.cc
    authentication/provider_document.cc
    authentication/request_authenticator.cc
    authentication/service_account_tokens.cc
    authentication/static_tokens.cc
    authentication/token_keys.cc
    authorization/attributes.cc
    authorization/default_policy.cc
    authorization/default_policy_text.cc
    authorization/node_authorizer.cc
    authorization/node_pods.cc
    authorization/policy_rule.cc
    authorization/rbac_authorizer.cc
    authorization/rbac_index.cc
    controlplane/availability.cc
    controlplane/bootstrap.cc
    controlplane/compactor.cc
    controlplane/face_addresses.cc
    controlplane/policy_keeper.cc
    flowcontrol/turns.cc
    handlers/access.cc
    handlers/access_reviews.cc
    handlers/aggregation/proxy.cc
    handlers/conversion_webhook.cc
    handlers/filters/impersonation.cc
    handlers/filters/offload.cc
    handlers/list.cc
    handlers/list_options.cc
    handlers/made_objects.cc
    handlers/node_clients.cc
    handlers/page_reader.cc
    handlers/proxy/forwarding.cc
    handlers/proxy/links.cc
    handlers/proxy/relay.cc
    handlers/read_collection.cc
    handlers/reads.cc
    handlers/remote_apis.cc
    handlers/reviews.cc
    handlers/token_reviews.cc
    handlers/unreconciled.cc
    handlers/watch_stream.cc
    handlers/write/admission_webhooks.cc
    handlers/write/apply.cc
    handlers/write/change.cc
    handlers/write/create.cc
    handlers/write/delete.cc
    handlers/write/delete_collection.cc
    handlers/write/operation.cc
    handlers/write/pipeline.cc
    handlers/write/update.cc
    health_pages.cc
    issuer_pages.cc
    kube_face.cc
    meta/json_patch.cc
    meta/object_meta.cc
    meta/patch.cc
    meta/random.cc
    meta/status_error.cc
    meta/strategic_merge.cc
    meta_pages.cc
    metrics/api_metrics.cc
    metrics/metric_family.cc
    registry/escalation.cc
    registry/owners.cc
    registry/param_access.cc
    registry/plan_create.cc
    registry/plan_delete.cc
    registry/plan_store.cc
    registry/plan_update.cc
    registry/server_write.cc
    request/discovery.cc
    request/media.cc
    request/object_body.cc
    request/registry.cc
    request/request.cc
    request/url_path.cc
    request/websocket.cc
    request/write_options.cc
    request/yaml.cc
    request/yaml_text.cc
    request/yaml_writer.cc
    response/event_frame.cc
    response/list_body.cc
    response/object_messages.cc
    response/object_text.cc
    response/reply.cc
    response/shared_events.cc
    response/table.cc
    routes.cc
    selection/change_feed.cc
    selection/collection_index.cc
    selection/index_set.cc
    selection/matcher.cc
    selection/object_table.cc
    selection/selected_page.cc
    selection/selected_watch.cc
    selection/selector_values.cc
    storage/encryption/encryption.cc
    storage/encryption/encryption_config.cc
    storage/encryption/open_member.cc
    storage/encryption/value_keys.cc
    storage/read_range.cc
    storage/shared_leases.cc
    storage/store_follower.cc
    storage/store_txn.cc
    storage/stored_form.cc
    storage/upstream_versions.cc
    storage/write_plan.cc
    subresources/backends.cc
    subresources/binding.cc
    subresources/connect.cc
    subresources/eviction.cc
    subresources/pod_log.cc
    subresources/pod_streams.cc
    subresources/proxy.cc
    subresources/scale.cc
    subresources/token_request.cc
  DEPS pintle_kube_apidocs pintle_kube_custom pintle_kube_openapi pintle_kube_ownership pintle_kube_resources pintle_object pintle_kv pintle_server_crypto
       pintle_watch pintle_net pintle_base
       nlohmann_json::nlohmann_json absl::any_invocable absl::btree absl::flat_hash_map absl::random_random absl::statusor absl::strings absl::time
  PRIVATE_DEPS pintle_kube_commit pintle_metrics_page spdlog::spdlog yaml-cpp)
