// Join tokens: their text, how the store keeps them, and what a machine gets for one. Pure but for
// randomness. Format: docs/formats/keyring.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/tls/pre_shared_key.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server::keyring {

std::string GenerateJoinToken();
// INVALID_ARGUMENT, without the text: it was not generated, or is mistyped.
absl::StatusOr<net::PreSharedKey> ParseJoinToken(const std::string& text);
// Anywhere in `text`, and with a correct checksum.
bool HoldsJoinToken(const std::string& text);

inline constexpr char kJoinTokenPrefix[] = "/pintle/join-tokens/";  // the ID follows

struct StoredToken {
  std::string secret;
  absl::Time expires;
};
// The value is bound to its key's create_revision. So whoever can write to the store can neither
// make a token nor put a revoked one back. Only the newest sealing key counts, since a token
// fetches all keys. The start and the end of a rotation each end all tokens.
std::string SealToken(const Keyring& keyring, const std::string& key, int64_t create_revision,
                      const StoredToken& token);
std::optional<StoredToken> UnsealToken(const Keyring& keyring, const std::string& key,
                                       int64_t create_revision, const std::string& value);

struct JoinOffer {
  // Set by a machine that has no data and is waiting for a cluster itself: its address.
  std::string waiting_at{};
  std::string error{};
  // From a member.
  std::string keyring{};
  std::string settings{};   // its configuration file; empty: it has none
  std::string directory{};  // of that file
  std::map<std::string, std::string>
      files{};  // of that directory, in base64, that the settings name
};
std::string ToText(const JoinOffer& offer);
absl::StatusOr<JoinOffer> ParseJoinOffer(const std::string& text);

}  // namespace pintle::server::keyring
