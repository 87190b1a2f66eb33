pintle_library(pintle_server_keyring
  SOURCES keyring.cc member_certificates.cc rotation.cc
  DEPS pintle_base pintle_net pintle_server_crypto absl::status absl::statusor absl::time
  PRIVATE_DEPS nlohmann_json::nlohmann_json absl::strings)

# The verbs certs, kubeconfig, page and join-command.
pintle_library(pintle_server_certs_verb
  SOURCES api_session.cc certs_main.cc join_main.cc join_objects.cc
  DEPS pintle_server_keyring
  PRIVATE_DEPS CLI11::CLI11 absl::strings nlohmann_json::nlohmann_json)
