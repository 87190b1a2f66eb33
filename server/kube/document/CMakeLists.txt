pintle_sources(pintle_kube
  SOURCES
    field_selector.cc
    frozen_text.cc
    json.cc
    label_selector.cc
    path.cc)
