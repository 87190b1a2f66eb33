#include "base/crypto/pem_certificates.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/crypto/bytes.h"
#include "base/crypto/openssl_objects.h"

namespace pintle::crypto {
namespace {

Certificate ParseDerCertificate(std::string_view der) {
  const unsigned char* end = Bytes(der);
  Certificate certificate(d2i_X509(nullptr, &end, static_cast<long>(der.size())));
  if (end != Bytes(der) + der.size()) certificate.reset();
  return certificate;
}

void ReadAlternativeNames(const X509& certificate, CertificateFacts& facts) {
  const OpensslPointer<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type != GEN_DNS && type != GEN_EMAIL) continue;
    const auto* text = static_cast<const ASN1_STRING*>(value);
    (type == GEN_DNS ? facts.dns_names : facts.email_addresses)
        .emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                      static_cast<size_t>(ASN1_STRING_length(text)));
  }
}

// Empty: a pod may have it.
const char* ObjectionToPodKey(const EVP_PKEY* key) {
  const int type = key == nullptr ? EVP_PKEY_NONE : EVP_PKEY_get_base_id(key);
  if (type == EVP_PKEY_ED25519) return "";
  if (type == EVP_PKEY_RSA) {
    const int bits = 8 * EVP_PKEY_get_size(key);
    return bits == 3072 || bits == 4096 ? "" : "RSA keys must have modulus size 3072 or 4096";
  }
  if (type != EVP_PKEY_EC)
    return "unknown public key type; supported types are Ed25519, ECDSA, and RSA";
  char name[64] = "";
  EVP_PKEY_get_group_name(key, name, sizeof name, nullptr);
  const std::string_view curve = name;
  return curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1"
             ? ""
             : "elliptic public keys must use curve P256, P384, or P521";
}

}  // namespace

std::vector<PemBlock> ReadPemBlocks(std::string_view text) {
  std::vector<PemBlock> blocks;
  std::optional<PemBlock> open;
  std::string encoded;
  for (absl::string_view line : absl::StrSplit(absl::string_view(text.data(), text.size()), '\n')) {
    line = absl::StripTrailingAsciiWhitespace(line);
    if (absl::EndsWith(line, "-----") && absl::ConsumePrefix(&line, "-----BEGIN ")) {
      open = PemBlock{.type = std::string(absl::StripSuffix(line, "-----")), .der = {}};
      encoded.clear();
    } else if (open && absl::StartsWith(line, "-----END ")) {
      if (line == "-----END " + open->type + "-----" && absl::Base64Unescape(encoded, &open->der))
        blocks.push_back(*open);
      open.reset();
    } else if (open && encoded.empty() && absl::StrContains(line, ':')) {
      open->has_headers = true;
    } else if (open) {
      encoded.append(line.data(), line.size());
    }
  }
  return blocks;
}

std::optional<CertificateFacts> ReadCertificate(std::string_view der) {
  const absl::Cleanup forget_errors = ERR_clear_error;
  const auto certificate = ParseDerCertificate(der);
  if (certificate == nullptr) return std::nullopt;
  CertificateFacts facts;
  facts.is_ca = (X509_get_extension_flags(certificate.get()) & EXFLAG_CA) != 0;
  facts.public_key = DerOf(X509_get0_pubkey(certificate.get()), i2d_PUBKEY);
  facts.not_before = CertificateTime(X509_get0_notBefore(certificate.get()));
  facts.not_after = CertificateTime(X509_get0_notAfter(certificate.get()));
  ReadAlternativeNames(*certificate, facts);
  return facts;
}

bool IsSignedBy(std::string_view certificate, std::string_view issuer) {
  const absl::Cleanup forget_errors = ERR_clear_error;
  const auto lower = ParseDerCertificate(certificate);
  const auto upper = ParseDerCertificate(issuer);
  return lower != nullptr && upper != nullptr &&
         X509_verify(lower.get(), X509_get0_pubkey(upper.get())) == 1;
}

absl::StatusOr<std::string> ReadPodKey(std::string_view request) {
  const absl::Cleanup forget_errors = ERR_clear_error;
  const unsigned char* end = Bytes(request);
  const OpensslPointer<X509_REQ, X509_REQ_free> parsed(
      d2i_X509_REQ(nullptr, &end, static_cast<long>(request.size())));
  if (parsed == nullptr || end != Bytes(request) + request.size())
    return absl::InvalidArgumentError("must be a valid PKCS#10 CSR");
  EVP_PKEY* const key = X509_REQ_get0_pubkey(parsed.get());
  if (const char* objection = ObjectionToPodKey(key); *objection != '\0')
    return absl::InvalidArgumentError(objection);
  if (X509_REQ_verify(parsed.get(), key) != 1)
    return absl::InvalidArgumentError("invalid signature");
  return DerOf(key, i2d_PUBKEY);
}

}  // namespace pintle::crypto
