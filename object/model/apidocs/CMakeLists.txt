pintle_sources(pintle_model
  COLD
    custom_schema_json.cc
    document.cc
    operations.cc
    protobuf_document.cc
    schema_json.cc)
