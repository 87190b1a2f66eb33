# Apart from pintle_base, which is installed with the client library.
pintle_library(pintle_crypto
  SOURCES
    digest.cc
    hmac.cc
    value_cipher.cc
  COLD
    certificate_request.cc
    key_pair.cc
    pem_certificates.cc
    public_keys.cc
    sealed.cc
    signatures.cc
    signed_token.cc
  DEPS pintle_base nlohmann_json::nlohmann_json absl::time
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::SODIUM)
