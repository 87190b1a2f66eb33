# The directories are in the order of their layers. Unlike pintle_object, this library is not installed.
add_subdirectory(document)
add_subdirectory(formats)
add_subdirectory(schema)
add_subdirectory(codec)
add_subdirectory(cel)
add_subdirectory(kinds)
add_subdirectory(apidocs)
add_subdirectory(custom)
add_subdirectory(ownership)
add_subdirectory(patch)
pintle_library(pintle_model
  DEPS pintle_object pintle_crypto absl::flat_hash_map PkgConfig::RE2 simdjson::simdjson
  PRIVATE_DEPS pintle_definitions)
