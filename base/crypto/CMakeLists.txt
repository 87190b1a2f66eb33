# Apart from pintle_base, which is installed with the client library.
pintle_library(pintle_crypto
  COLD  # the work is OpenSSL's
    certificate_request.cc
    digest.cc
    hmac.cc
    key_pair.cc
    pem_certificates.cc
    public_keys.cc
    sealed.cc
    signatures.cc
    signed_token.cc
    value_cipher.cc
  DEPS pintle_base nlohmann_json::nlohmann_json absl::time
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::SODIUM)
