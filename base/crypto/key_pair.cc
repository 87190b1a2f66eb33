#include "base/crypto/key_pair.h"

#include <openssl/err.h>
#include <openssl/x509.h>

#include <algorithm>

#include "absl/cleanup/cleanup.h"
#include "base/crypto/bytes.h"
#include "base/crypto/openssl_pointer.h"
#include "base/crypto/pem_certificates.h"

namespace pintle::crypto {
namespace {

// Other algorithms are not decoded: OpenSSL would derive a DSA or DH public key of any size.
EVP_PKEY* DecodeTlsKey(std::string_view der) {
  const auto size = static_cast<long>(der.size());
  const unsigned char* at = Bytes(der);
  const OpensslPointer<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> wrapped(
      d2i_PKCS8_PRIV_KEY_INFO(nullptr, &at, size));
  const ASN1_OBJECT* algorithm = nullptr;
  if (wrapped != nullptr) PKCS8_pkey_get0(&algorithm, nullptr, nullptr, nullptr, wrapped.get());
  for (const int type : {EVP_PKEY_RSA, EVP_PKEY_EC, EVP_PKEY_ED25519}) {
    if (wrapped != nullptr && OBJ_obj2nid(algorithm) != type) continue;
    at = Bytes(der);
    if (EVP_PKEY* key = d2i_PrivateKey(type, nullptr, &at, size)) return key;
  }
  return nullptr;
}

std::string MissingPemBlock(const std::string& wanted, const std::string& input,
                            const std::vector<PemBlock>& blocks) {
  if (blocks.empty()) return "tls: failed to find any PEM data in " + input + " input";
  std::string types;
  for (const PemBlock& block : blocks) types.append(types.empty() ? "" : " ").append(block.type);
  return "tls: failed to find " + wanted + " in " + input +
         " input after skipping PEM blocks of the following types: [" + types + "]";
}

}  // namespace

std::string KeyPairProblem(std::string_view certificate_pem, std::string_view key_pem) {
  const auto is_key = [](const PemBlock& block) { return block.type.ends_with("PRIVATE KEY"); };
  const std::vector<PemBlock> chain = ReadPemBlocks(certificate_pem), keys = ReadPemBlocks(key_pem);
  const auto leaf = std::ranges::find(chain, "CERTIFICATE", &PemBlock::type);
  const auto key = std::ranges::find_if(keys, is_key);
  if (chain.size() == 1 && is_key(chain[0]))
    return "tls: failed to find certificate PEM data in certificate input, but did find a private "
           "key; PEM inputs may have been switched";
  if (leaf == chain.end())
    return MissingPemBlock(R"("CERTIFICATE" PEM block)", "certificate", chain);
  if (keys.size() == 1 && keys[0].type == "CERTIFICATE")
    return "tls: found a certificate rather than a key in the PEM for the private key";
  if (key == keys.end())
    return MissingPemBlock(R"(PEM block with type ending in "PRIVATE KEY")", "key", keys);

  const absl::Cleanup forget_errors = ERR_clear_error;
  const unsigned char* at = Bytes(leaf->der);
  const OpensslPointer<X509, X509_free> certificate(
      d2i_X509(nullptr, &at, static_cast<long>(leaf->der.size())));
  if (certificate == nullptr) return "x509: malformed certificate";
  const OpensslPointer<EVP_PKEY, EVP_PKEY_free> private_key(DecodeTlsKey(key->der));
  if (private_key == nullptr) return "tls: failed to parse private key";
  const EVP_PKEY* public_key = X509_get0_pubkey(certificate.get());
  if (public_key == nullptr) return "tls: unknown public key algorithm";
  if (EVP_PKEY_get_base_id(public_key) != EVP_PKEY_get_base_id(private_key.get()))
    return "tls: private key type does not match public key type";
  return EVP_PKEY_eq(public_key, private_key.get()) == 1
             ? ""
             : "tls: private key does not match public key";
}

}  // namespace pintle::crypto
