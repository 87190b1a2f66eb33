// OpenSSL's keys, certificates and memory streams: who owns them, and how their parts are read.
// All inline, because net/tls uses them without linking this library. Pure; any thread.
#pragma once

#include <openssl/pem.h>
#include <openssl/x509.h>

#include <ctime>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "base/crypto/openssl_pointer.h"

namespace pintle::crypto {

using Key = OpensslPointer<EVP_PKEY, EVP_PKEY_free>;
using Certificate = OpensslPointer<X509, X509_free>;
using Bio = OpensslPointer<BIO, BIO_free>;

// `text` outlives it.
inline Bio BioOf(std::string_view text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

inline std::string TextOf(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return {data, static_cast<size_t>(size)};
}

// `encode` is one of the i2d functions. Empty if it fails.
template <typename Object>
std::string DerOf(const Object* object, int (*encode)(const Object*, unsigned char**)) {
  unsigned char* bytes = nullptr;
  const int size = object == nullptr ? 0 : encode(object, &bytes);
  if (size <= 0) return {};
  std::string der(bytes, bytes + size);
  OPENSSL_free(bytes);
  return der;
}

// The infinite past if it is malformed.
inline absl::Time CertificateTime(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return absl::InfinitePast();
  return absl::FromTM(parts, absl::UTCTimeZone());
}

// The values of one attribute of a subject, in UTF-8. Nothing if one of them is no text.
inline std::optional<std::vector<std::string>> SubjectValues(const X509_NAME* subject,
                                                             const ASN1_OBJECT* attribute) {
  std::vector<std::string> values;
  for (int at = -1; (at = X509_NAME_get_index_by_OBJ(subject, attribute, at)) >= 0;) {
    const ASN1_STRING* value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    unsigned char* utf8 = nullptr;
    const int size = ASN1_STRING_to_UTF8(&utf8, value);
    if (size < 0) return std::nullopt;
    values.emplace_back(utf8, utf8 + size);
    OPENSSL_free(utf8);
  }
  return values;
}

}  // namespace pintle::crypto
