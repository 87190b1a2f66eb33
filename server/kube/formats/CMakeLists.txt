pintle_library(pintle_kube_formats
  SOURCES https_url.cc ip_address.cc string_formats.cc times.cc url.cc
  DEPS pintle_base pintle_object absl::int128 absl::statusor absl::strings absl::time PkgConfig::RE2)
