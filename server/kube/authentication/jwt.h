// Jwt: a crypto::SignedToken, with its header and claims as the API server's documents.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "base/crypto/signed_token.h"
#include "object/model/document/plain_json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct Jwt {
  // `text` outlives the result.
  static std::optional<Jwt> Parse(std::string_view text,
                                  size_t max_bytes = crypto::SignedToken::kMostBytes) {
    std::optional<crypto::SignedToken> token = crypto::SignedToken::Parse(text, max_bytes);
    if (!token) return std::nullopt;
    Jwt jwt{CopyJsonAs<Json>(token->head), CopyJsonAs<Json>(token->claims), *std::move(token)};
    std::erase_if(jwt.envelope.claims.get_ref<nlohmann::json::object_t&>(),
                  [](const auto& claim) { return claim.first != "exp" && claim.first != "nbf"; });
    return jwt;
  }

  bool IsGoodAt(absl::Time now, absl::Duration leeway) const {
    return envelope.IsGoodAt(now, leeway);
  }
  bool IsSignedBy(const crypto::Signatures& signatures) const {
    return envelope.IsSignedBy(signatures);
  }

  Json head, claims;
  crypto::SignedToken envelope;  // with only the claims that IsGoodAt reads
};

}  // namespace pintle::server::kube
