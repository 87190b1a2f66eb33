pintle_sources(pintle_model
  SOURCES
    creator.cc
    field_set.cc
    fields.cc
    managers.cc
    merge.cc
    value_type.cc)
