pintle_library(pintle_object
  SOURCES
    dotted_path.cc
    durations.cc
    json_selectors.cc
    names.cc
    quantity.cc
    text.cc
    times.cc
  COLD kubeconfig.cc yaml.cc yaml_scalar.cc yaml_text.cc
  PRIVATE_DEPS PkgConfig::LIBYAML
  DEPS pintle_base nlohmann_json::nlohmann_json absl::int128 absl::status absl::statusor absl::str_format absl::strings absl::time)
add_subdirectory(model)
