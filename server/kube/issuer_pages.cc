// What others need to check tokens of service accounts: who issues them, and the public keys
// (OpenID Connect discovery).
#include "object/text.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/document/plain_json.h"
#include "server/kube/meta_pages.h"
#include "server/kube/request/url_path.h"

namespace pintle::server::kube {

bool MetaPages::HandleIssuer(const net::HttpRequest& request, const Reply& reply) {
  const std::string_view path = WithoutTrailingSlashes(request.path);
  const bool about = path == "/.well-known/openid-configuration";
  if (!about && path != "/openid/v1/jwks") return false;
  if (request.method != "GET") {
    reply.SendError(MethodNotAllowed());
    return true;
  }
  const std::shared_ptr<const TokenKeySet> keys = face_.tokens->keys().Current(face_.options.now());
  if (keys->checking.empty()) return false;
  const auto send = [&](std::string_view type, const Json& document) {
    net::Headers headers;
    headers.Add("content-type", std::string(type));
    // A generated key signs as soon as it exists.
    headers.Add("cache-control", face_.tokens->keys().are_generated() ? "no-cache, private"
                                                                      : "public, max-age=3600");
    reply.exchange->Respond(200, std::move(headers), Dump(document));
    return true;
  };
  if (!about)
    return send("application/jwk-set+json", CopyJsonAs<Json>(crypto::KeySetOf(keys->checking)));
  std::string uri = face_.tokens->options().key_set_uri;
  if (uri.empty()) uri = StrCat("https://", face_.options.advertised_address, "/openid/v1/jwks");
  Json algorithms = Json::array();
  for (const crypto::PublicKey& key : keys->checking) {
    if (std::find(algorithms.begin(), algorithms.end(), key.checks->name()) == algorithms.end())
      algorithms.push_back(key.checks->name());
  }
  return send(kJsonType, {{"issuer", face_.tokens->issuer()},
                          {"jwks_uri", uri},
                          {"response_types_supported", {"id_token"}},
                          {"subject_types_supported", {"public"}},
                          {"id_token_signing_alg_values_supported", algorithms}});
}

}  // namespace pintle::server::kube
