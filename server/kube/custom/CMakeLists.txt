pintle_sources(pintle_kube
  COLD
    custom_rows.cc
    json_path.cc)
