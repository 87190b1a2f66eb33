// What the API server checks of certificates that clients store. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace pintle::crypto {

struct PemBlock {
  std::string type;  // "CERTIFICATE"
  bool has_headers = false;
  std::string der;
};
// As Go's pem.Decode: text between blocks, and a malformed block, are skipped.
std::vector<PemBlock> ReadPemBlocks(std::string_view text);

struct CertificateFacts {
  bool is_ca = false;
  std::string public_key;  // DER
  absl::Time not_before, not_after;
  std::vector<std::string> dns_names, email_addresses;
};
std::optional<CertificateFacts> ReadCertificate(std::string_view der);
// Both are certificates in DER.
bool IsSignedBy(std::string_view certificate, std::string_view issuer);

// The public key, in DER, of a PKCS #10 request in DER. INVALID_ARGUMENT, in kube-apiserver's
// words, unless that key has signed it and is of a type that pods may have.
absl::StatusOr<std::string> ReadPodKey(std::string_view request);

}  // namespace pintle::crypto
