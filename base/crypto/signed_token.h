// SignedToken: the compact form of a JSON Web Token (RFC 7515, 7519), taken apart and put together.
//
// Pure; any thread. Taking apart believes nothing: whoever uses the claims checks the signature
// first, with an algorithm and a key of its own choice.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/crypto/signatures.h"

namespace pintle::crypto {

struct SignedToken {
  static constexpr size_t kMostBytes = 16384;

  nlohmann::json head;    // an object: alg, kid, …
  nlohmann::json claims;  // an object
  std::string_view signed_text;
  std::string signature;

  // `text` outlives the result. Nothing: too long, or no such token.
  static std::optional<SignedToken> Parse(std::string_view text, size_t max_bytes = kMostBytes);
  // Whether it says that it is signed in this way, and is.
  bool IsSignedBy(const Signatures& signatures) const;
  // By the claims exp and nbf, which may be absent; `leeway` is for clocks that differ.
  bool IsGoodAt(absl::Time now, absl::Duration leeway = absl::ZeroDuration()) const;
};

// `key_id`: empty, or the head's "kid". What is not UTF-8 in the claims is replaced.
absl::StatusOr<std::string> SignToken(const Signatures& signatures, std::string_view key_id,
                                      const nlohmann::json& claims);

std::string Base64Url(std::string_view bytes);  // without padding

}  // namespace pintle::crypto
