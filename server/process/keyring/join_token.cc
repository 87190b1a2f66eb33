#include "server/process/keyring/join_token.h"

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/crypto/digest.h"
#include "base/crypto/hmac.h"
#include "base/crypto/sealed.h"

namespace pintle::server::keyring {
namespace {

constexpr size_t kTokenIdBytes = 4;
constexpr size_t kTokenRandomBytes = 20;
constexpr size_t kTokenSecretBytes = 32;

// It is also the token's checksum.
std::string TokenIdOf(const std::string& random) {
  return absl::BytesToHexString(crypto::Sha256(random).substr(0, kTokenIdBytes));
}

// A token of a rotation must not open under the keyring that the rotation leaves behind.
std::string TokenContext(const Keyring& keyring, const std::string& key, int64_t create_revision) {
  return absl::StrCat(key, "@", create_revision, keyring.is_rotating() ? "@rotation" : "");
}

}  // namespace

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(JoinOffer, waiting_at, error, keyring, settings, directory,
                                   files)

std::string GenerateJoinToken() {
  const std::string random =
      absl::BytesToHexString(crypto::NewSealingKey().substr(0, kTokenRandomBytes));
  return absl::StrCat(TokenIdOf(random), ".", random);
}

absl::StatusOr<net::PreSharedKey> ParseJoinToken(const std::string& text) {
  const std::string random = text.substr(text.find('.') + 1);
  const std::string id = TokenIdOf(random);
  if (random.size() != 2 * kTokenRandomBytes || text != absl::StrCat(id, ".", random)) {
    return absl::InvalidArgumentError(
        "the token is mistyped, or is not from `pintle token generate` or `pintle token create`");
  }
  return net::PreSharedKey{id, crypto::HmacSha256(random, "pintle join token")};
}

bool HoldsJoinToken(const std::string& text) {
  constexpr size_t kIdDigits = 2 * kTokenIdBytes;
  for (size_t dot = text.find('.', kIdDigits); dot != std::string::npos;
       dot = text.find('.', dot + 1)) {
    if (ParseJoinToken(text.substr(dot - kIdDigits, kIdDigits + 1 + 2 * kTokenRandomBytes)).ok())
      return true;
  }
  return false;
}

std::string SealToken(const Keyring& keyring, const std::string& key, int64_t create_revision,
                      const StoredToken& token) {
  return crypto::Seal(keyring.newest().sealing_key, TokenContext(keyring, key, create_revision),
                      absl::StrCat(token.secret, absl::ToUnixSeconds(token.expires)));
}

std::optional<StoredToken> UnsealToken(const Keyring& keyring, const std::string& key,
                                       int64_t create_revision, const std::string& value) {
  const std::optional<std::string> plain = crypto::Unseal(
      keyring.newest().sealing_key, TokenContext(keyring, key, create_revision), value);
  int64_t expires = 0;
  if (!plain || plain->size() <= kTokenSecretBytes ||
      !absl::SimpleAtoi(plain->substr(kTokenSecretBytes), &expires))
    return std::nullopt;
  return StoredToken{plain->substr(0, kTokenSecretBytes), absl::FromUnixSeconds(expires)};
}

std::string ToText(const JoinOffer& offer) {
  return nlohmann::json(offer).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

absl::StatusOr<JoinOffer> ParseJoinOffer(const std::string& text) {
  try {
    JoinOffer offer = base::ParseJson(text).get<JoinOffer>();
    if (offer.error.empty()) return offer;
    return absl::UnavailableError(offer.error);
  } catch (const nlohmann::json::exception&) {
    return absl::UnavailableError("its response is incomplete");
  }
}

}  // namespace pintle::server::keyring
