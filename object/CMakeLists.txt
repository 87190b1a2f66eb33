pintle_library(pintle_object
  SOURCES
    durations.cc
    field_selector.cc
    json_selectors.cc
    label_selector.cc
    names.cc
    path.cc
    quantity.cc
    text.cc
    times.cc
  DEPS pintle_base nlohmann_json::nlohmann_json absl::int128 absl::status absl::statusor absl::str_format absl::strings absl::time)
