// What others need to check tokens of service accounts: who issues them, and the public keys
// (OpenID Connect discovery).
#include "object/model/document/plain_json.h"
#include "object/text.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/meta_pages.h"
#include "server/kube/request/url_path.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kIssuerPath = "/.well-known/openid-configuration";
constexpr std::string_view kKeySetPath = "/openid/v1/jwks";

Json IssuerDocument(const FaceContext& face, const TokenKeySet& keys) {
  std::string uri = face.tokens->options().key_set_uri;
  if (uri.empty()) uri = StrCat("https://", face.options.advertised_address, kKeySetPath);
  Json algorithms = Json::array();
  for (const crypto::PublicKey& key : keys.checking) {
    if (std::find(algorithms.begin(), algorithms.end(), key.checks->name()) == algorithms.end())
      algorithms.push_back(key.checks->name());
  }
  return {{"issuer", face.tokens->issuer()},
          {"jwks_uri", uri},
          {"response_types_supported", {"id_token"}},
          {"subject_types_supported", {"public"}},
          {"id_token_signing_alg_values_supported", algorithms}};
}

void SendIssuerPage(const Call& call, bool is_key_set) {
  TokenKeys& source = call.face.tokens->keys();
  const std::shared_ptr<const TokenKeySet> keys = source.Current(call.now());
  if (keys->checking.empty()) return call.reply.SendError(UnknownResource());
  net::Headers headers;
  headers.Add("content-type", std::string(is_key_set ? "application/jwk-set+json" : kJsonType));
  // A generated key signs as soon as it exists.
  headers.Add("cache-control",
              source.are_generated() ? "no-cache, private" : "public, max-age=3600");
  const Json document = is_key_set ? CopyJsonAs<Json>(crypto::KeySetOf(keys->checking))
                                   : IssuerDocument(call.face, *keys);
  call.reply.exchange->Respond(200, std::move(headers), Dump(document));
}

}  // namespace

bool MetaPages::HandleIssuer(const CallPtr& call) {
  const std::string_view path = WithoutTrailingSlashes(call->request.path);
  const bool is_key_set = path == kKeySetPath;
  if (!is_key_set && path != kIssuerPath) return false;
  TokenKeys& keys = face_.tokens->keys();
  if (call->request.method != "GET") {
    call->reply.SendError(MethodNotAllowed());
  } else if (keys.are_generated() && !face_.options.is_read_only &&
             keys.Current(call->now())->checking.empty()) {
    // Those who verify tokens are often set up before the first one is issued.
    RenewTokenKeys(call, [call, is_key_set] { SendIssuerPage(*call, is_key_set); });
  } else {
    SendIssuerPage(*call, is_key_set);
  }
  return true;
}

}  // namespace pintle::server::kube
