// PublicKeys: keys that signatures are checked with, in the two forms in which they travel: PEM in
// files, and JSON Web Key Sets (RFC 7517) between servers.
//
// Pure; any thread.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/crypto/signatures.h"

namespace pintle::crypto {

struct PublicKey {
  std::string id;                              // "kid": by default a hash of the key
  std::shared_ptr<const Signatures> checks{};  // its name() is the algorithm, "RS256"
  nlohmann::json jwk{};                        // as a set lists it
  std::string pem{};                           // for other algorithms: an RSA key has six
};

// Every key in the text, in its order: public ones, certificates', and the public half of private
// ones. INVALID_ARGUMENT: there is none, or one of a kind that signs no tokens.
absl::StatusOr<std::vector<PublicKey>> ReadPublicKeys(std::string_view pem);

nlohmann::json KeySetOf(const std::vector<PublicKey>& keys);
// Those of the set that can be used; others may be for something else.
std::vector<PublicKey> ParseKeySet(const nlohmann::json& set);

// A new private key for RS256, PEM.
std::string NewRsaKey();

}  // namespace pintle::crypto
