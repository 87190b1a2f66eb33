pintle_library(pintle_server_keyring
  SOURCES keyring.cc member_certificates.cc rotation.cc
  DEPS pintle_base pintle_net pintle_server_crypto absl::status absl::statusor absl::time
  PRIVATE_DEPS nlohmann_json::nlohmann_json absl::strings)

# The verbs certs and kubeconfig.
pintle_library(pintle_server_certs_verb
  SOURCES certs_main.cc
  DEPS pintle_server_keyring
  PRIVATE_DEPS CLI11::CLI11 absl::strings)
