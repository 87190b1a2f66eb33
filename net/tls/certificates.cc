#include "net/tls/certificates.h"

#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <string_view>

#include "base/crypto/openssl_objects.h"
#include "base/status_macros.h"
#include "net/io/concat.h"
#include "net/tls/tls_checks.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {
namespace {

using crypto::Bio, crypto::Certificate, crypto::Key;

struct Issuer {
  Certificate certificate;
  Key key;
};

absl::StatusOr<Issuer> ReadIssuer(const CertifiedKey& pem) {
  Issuer issuer;
  const Bio certificate = crypto::BioOf(pem.certificate);
  const Bio key = crypto::BioOf(pem.key);
  issuer.certificate.reset(PEM_read_bio_X509(certificate.get(), nullptr, nullptr, nullptr));
  const auto no_password = [](char*, int, int, void*) { return 0; };
  issuer.key.reset(PEM_read_bio_PrivateKey(key.get(), nullptr, no_password, nullptr));
  if (issuer.certificate == nullptr || issuer.key == nullptr ||
      X509_check_private_key(issuer.certificate.get(), issuer.key.get()) != 1) {
    return absl::InvalidArgumentError(Concat("invalid CA certificate or key: ", TakeTlsError()));
  }
  return issuer;
}

void AddExtension(X509* certificate, X509* issuer, int kind, const std::string& text) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, text.c_str());
  if (extension == nullptr) return;
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

// Printable text of whatever alphabet; what is too long for its field is refused by OpenSSL.
bool AddToName(X509_NAME* name, const char* part, const std::string& text) {
  return X509_NAME_add_entry_by_txt(name, part, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(text.data()),
                                    static_cast<int>(text.size()), -1, 0) == 1;
}

void SetSerial(X509* certificate) {
  unsigned char serial[16];
  RAND_bytes(serial, sizeof serial);
  serial[0] &= 0x7f;  // positive
  BIGNUM* number = BN_bin2bn(serial, sizeof serial, nullptr);
  BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate));
  BN_free(number);
}

void AddExtensions(X509* certificate, X509* issuer, const CertificateWish& wish) {
  AddExtension(certificate, issuer, NID_basic_constraints,
               wish.authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
  AddExtension(certificate, issuer, NID_key_usage,
               wish.authority ? "critical,digitalSignature,keyEncipherment,keyCertSign"
                              : "critical,digitalSignature,keyEncipherment");
  AddExtension(certificate, issuer, NID_subject_key_identifier, "hash");
  AddExtension(certificate, issuer, NID_authority_key_identifier, "keyid");
  if (!wish.authority) {
    AddExtension(certificate, issuer, NID_ext_key_usage,
                 wish.server ? "serverAuth,clientAuth" : "clientAuth");
  }
  std::string names;
  for (const std::string& host : wish.hosts) {
    names += Concat(names.empty() ? "" : ",", IsAddress(host) ? "IP:" : "DNS:", host);
  }
  if (!names.empty()) AddExtension(certificate, issuer, NID_subject_alt_name, names);
}

absl::Time DateOf(const std::string& certificate, const ASN1_TIME* (*date)(const X509*)) {
  const Bio text = crypto::BioOf(certificate);
  const Certificate parsed(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
  if (parsed != nullptr) return crypto::CertificateTime(date(parsed.get()));
  TakeTlsError();
  return absl::InfinitePast();
}

}  // namespace

absl::StatusOr<CertifiedKey> MakeCertificate(const CertificateWish& wish,
                                             const CertifiedKey* issuer) {
  Issuer above;
  if (issuer != nullptr) {
    PINTLE_ASSIGN_OR_RETURN(above, ReadIssuer(*issuer));
  }
  const Key key(EVP_EC_gen("P-256"));
  const Certificate made(X509_new());
  if (key == nullptr || made == nullptr) return absl::InternalError(TakeTlsError());
  X509* certificate = made.get();
  X509_set_version(certificate, 2);
  SetSerial(certificate);
  ASN1_TIME_set(X509_getm_notBefore(certificate), absl::ToTimeT(wish.not_before));
  ASN1_TIME_set(X509_getm_notAfter(certificate), absl::ToTimeT(wish.not_after));
  X509_set_pubkey(certificate, key.get());
  X509_NAME* name = X509_get_subject_name(certificate);
  bool named = wish.common_name.empty() || AddToName(name, "CN", wish.common_name);
  for (const std::string& each : wish.organizations) named = AddToName(name, "O", each) && named;
  if (!named) {
    return absl::InvalidArgumentError(
        Concat("invalid certificate subject: ", wish.common_name, ": ", TakeTlsError()));
  }
  X509* signer = issuer == nullptr ? certificate : above.certificate.get();
  X509_set_issuer_name(certificate, X509_get_subject_name(signer));
  AddExtensions(certificate, signer, wish);
  EVP_PKEY* signing = issuer == nullptr ? key.get() : above.key.get();
  if (X509_sign(certificate, signing, EVP_sha256()) == 0) {
    return absl::InternalError(TakeTlsError());
  }
  const Bio cert_pem(BIO_new(BIO_s_mem()));
  const Bio key_pem(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(cert_pem.get(), certificate);
  PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return CertifiedKey{crypto::TextOf(cert_pem.get()), crypto::TextOf(key_pem.get())};
}

absl::Time EndOf(const std::string& certificate) { return DateOf(certificate, X509_get0_notAfter); }

absl::Time BeginningOf(const std::string& certificate) {
  return DateOf(certificate, X509_get0_notBefore);
}

}  // namespace pintle::net
