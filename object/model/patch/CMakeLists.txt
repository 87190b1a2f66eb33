pintle_sources(pintle_model
  SOURCES
    patch.cc
    strategic_merge.cc
  COLD
    json_patch.cc)
