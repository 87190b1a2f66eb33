#include "base/crypto/signed_token.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"

namespace pintle::crypto {
namespace {

using nlohmann::json;

std::optional<std::string> FromBase64Url(std::string_view text) {
  std::string out;
  if (text.find('=') != std::string_view::npos) return std::nullopt;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &out)) return std::nullopt;
  return out;
}

std::optional<json> ParseObject(std::string_view base64) {
  const auto text = FromBase64Url(base64);
  if (!text.has_value()) return std::nullopt;
  json object = base::ParseJson(*text);
  if (!object.is_object()) return std::nullopt;
  return object;
}

// Absent is fine, another type is not.
bool IsTimeOr(const json& claims, const char* name, double absent, double& seconds) {
  seconds = absent;
  const auto claim = claims.find(name);
  if (claim == claims.end()) return true;
  if (!claim->is_number()) return false;
  seconds = claim->get<double>();
  return true;
}

}  // namespace

std::string Base64Url(std::string_view bytes) {
  std::string out;
  absl::WebSafeBase64Escape({bytes.data(), bytes.size()}, &out);
  return out;
}

std::optional<SignedToken> SignedToken::Parse(std::string_view text, size_t max_bytes) {
  if (text.size() > max_bytes) return std::nullopt;
  const size_t first = text.find('.');
  const size_t last = text.rfind('.');
  if (first == std::string_view::npos || first == last) return std::nullopt;
  auto signature = FromBase64Url(text.substr(last + 1));
  auto head = ParseObject(text.substr(0, first));
  auto claims = ParseObject(text.substr(first + 1, last - first - 1));
  if (!signature || !head || !claims) return std::nullopt;
  return SignedToken{.head = *std::move(head),
                     .claims = *std::move(claims),
                     .signed_text = text.substr(0, last),
                     .signature = *std::move(signature)};
}

bool SignedToken::IsSignedBy(const Signatures& signatures) const {
  // The algorithm is ours to choose: one that the token chooses would let it forge itself.
  const auto algorithm = head.find("alg");
  return algorithm != head.end() && *algorithm == json(signatures.name()) &&
         signatures.Fits(signed_text, signature);
}

bool SignedToken::IsGoodAt(absl::Time now, absl::Duration leeway) const {
  const double time = absl::ToDoubleSeconds(now - absl::UnixEpoch());
  const double slack = absl::ToDoubleSeconds(leeway);
  double expires = 0;
  double begins = 0;
  return IsTimeOr(claims, "exp", time + 1, expires) && IsTimeOr(claims, "nbf", time, begins) &&
         time < expires + slack && begins <= time + slack;
}

absl::StatusOr<std::string> SignToken(const Signatures& signatures, std::string_view key_id,
                                      const json& claims) {
  json head = {{"alg", signatures.name()}, {"typ", "JWT"}};
  if (!key_id.empty()) head = {{"alg", signatures.name()}, {"kid", key_id}};
  const std::string body = claims.dump(-1, ' ', false, json::error_handler_t::replace);
  const std::string text = absl::StrCat(Base64Url(head.dump()), ".", Base64Url(body));
  PINTLE_ASSIGN_OR_RETURN(const std::string signature, signatures.Sign(text));
  return absl::StrCat(text, ".", Base64Url(signature));
}

}  // namespace pintle::crypto
