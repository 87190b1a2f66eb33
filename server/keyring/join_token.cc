#include "server/keyring/join_token.h"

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

constexpr size_t kTokenRandomBytes = 20;
constexpr size_t kTokenSecretBytes = 32;

// It is also the token's checksum.
std::string TokenIdOf(const std::string& random) {
  return absl::BytesToHexString(crypto::Sha256(random).substr(0, 4));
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

std::string SealToken(const Keyring& keyring, const std::string& key, int64_t create_revision,
                      const StoredToken& token) {
  return crypto::Seal(keyring.current.sealing_key, absl::StrCat(key, "@", create_revision),
                      absl::StrCat(token.secret, absl::ToUnixSeconds(token.expires)));
}

std::optional<StoredToken> UnsealToken(const Keyring& keyring, const std::string& key,
                                       int64_t create_revision, const std::string& value) {
  for (const Secrets* secrets : keyring.trusted()) {
    const std::optional<std::string> plain =
        crypto::Unseal(secrets->sealing_key, absl::StrCat(key, "@", create_revision), value);
    int64_t expires = 0;
    if (plain && plain->size() > kTokenSecretBytes &&
        absl::SimpleAtoi(plain->substr(kTokenSecretBytes), &expires))
      return StoredToken{plain->substr(0, kTokenSecretBytes), absl::FromUnixSeconds(expires)};
  }
  return std::nullopt;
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
