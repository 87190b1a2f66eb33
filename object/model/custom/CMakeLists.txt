pintle_sources(pintle_model
  COLD
    custom_rows.cc
    json_path.cc)
