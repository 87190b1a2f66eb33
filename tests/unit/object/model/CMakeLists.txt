# It links no member: the model is tested by itself.
pintle_test(model_test
  SOURCES
    cel/cel_test.cc
    codec/base64_test.cc
    codec/transcoder_test.cc
    custom/custom_values_test.cc
    document/json_write_test.cc
    document/selectors_test.cc
    kinds/admission_kinds_test.cc
    kinds/control_kinds_test.cc
    kinds/decode_test.cc
    kinds/defaults_test.cc
    kinds/device_kinds_test.cc
    kinds/document_test.cc
    kinds/field_rules_test.cc
    kinds/job_kinds_test.cc
    kinds/network_kinds_test.cc
    kinds/pod_parts_test.cc
    kinds/pod_rules_test.cc
    kinds/policy_kinds_test.cc
    kinds/rbac_test.cc
    kinds/rows_test.cc
    kinds/schema_test.cc
    kinds/storage_kinds_test.cc
    kinds/update_errors_test.cc
    kinds/update_test.cc
    kinds/validation_test.cc
    kinds/versions_test.cc
    ownership/creator_test.cc
    ownership/ownership_test.cc
    patch/patch_test.cc
  THREADED document/frozen_test.cc
  DEPS pintle_model)
