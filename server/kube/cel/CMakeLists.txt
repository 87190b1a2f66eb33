pintle_library(pintle_kube_cel
  SOURCES
    evaluator.cc
    functions.cc
    optionals.cc
    parser.cc
    quantities.cc
    texts.cc
    tokens.cc
  DEPS pintle_kube_json pintle_kube_quantity pintle_base nlohmann_json::nlohmann_json absl::status absl::statusor absl::strings absl::time PkgConfig::RE2)
