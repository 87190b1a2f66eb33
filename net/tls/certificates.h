// Certificates: makes them, for authorities, servers and clients, with a new key each.
//
// Any thread; takes some 100 µs. Errors: INVALID_ARGUMENT for an issuer that is none, INTERNAL when
// OpenSSL fails.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace pintle::net {

// PEM, both.
struct CertifiedKey {
  std::string certificate;
  std::string key;  // without a password
};

struct CertificateWish {
  std::string common_name;
  std::vector<std::string> organizations{};
  std::vector<std::string> hosts{};  // names and addresses
  bool authority = false;            // signs others; else for servers and clients
  bool server = true;                // false: for clients only
  absl::Time not_before;
  absl::Time not_after;
};

// `issuer`: null, and it vouches for itself.
absl::StatusOr<CertifiedKey> MakeCertificate(const CertificateWish& wish,
                                             const CertifiedKey* issuer);

// When the first certificate of a PEM text ends; the infinite past when there is none.
absl::Time EndOf(const std::string& certificate);

// When it begins to be valid; the infinite past when there is none.
absl::Time BeginningOf(const std::string& certificate);

}  // namespace pintle::net
