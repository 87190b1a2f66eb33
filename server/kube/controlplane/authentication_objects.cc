#include "server/kube/controlplane/authentication_objects.h"

#include <algorithm>
#include <utility>

#include "net/tls/certificates.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr char kExtensionAuthentication[] = "extension-apiserver-authentication";

std::string TodayInUtc(const FaceContext& face) {
  return absl::FormatCivilTime(absl::ToCivilDay(face.options.now(), absl::UTCTimeZone()));
}

// What another server reads to know whom this one speaks for (aggregation/).
Json ExtensionAuthenticationData(const KubeOptions& options, const PublishedCas& cas) {
  Json data = Json::object();
  if (!cas.clients.empty() || !cas.proxies.empty()) data["client-ca-file"] = cas.clients;
  if (cas.proxies.empty()) return data;
  const FrontProxyOptions& proxy = options.authentication.front_proxy;
  // With the headers that this server sends.
  const auto with = [](std::vector<std::string> names, const char* own) {
    if (std::ranges::count(names, own) == 0) names.insert(names.begin(), own);
    return Dump(Json(names));
  };
  data["requestheader-client-ca-file"] = cas.proxies;
  data["requestheader-allowed-names"] = Dump(Json(proxy.allowed_names));
  data["requestheader-username-headers"] = with(proxy.username_headers, "X-Remote-User");
  data["requestheader-uid-headers"] = with(proxy.uid_headers, "X-Remote-Uid");
  data["requestheader-group-headers"] = with(proxy.group_headers, "X-Remote-Group");
  data["requestheader-extra-headers-prefix"] = with(proxy.extra_header_prefixes, "X-Remote-Extra-");
  return data;
}

// As upstream: other members may still use the names that are there.
std::string UnionOfJsonLists(const std::string& published, const std::string& own) {
  std::vector<std::string> names = StringsOf(ParseBoundedJson(published));
  for (std::string& name : StringsOf(ParseBoundedJson(own))) {
    if (std::ranges::count(names, name) == 0) names.push_back(std::move(name));
  }
  return Dump(Json(names));
}

std::string UnionOfBundles(std::string_view published, std::string own, absl::Time now) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----",
                             kEnd = "-----END CERTIFICATE-----";
  for (size_t begin = 0, end = 0; (begin = published.find(kBegin, end)) != std::string_view::npos &&
                                  (end = published.find(kEnd, begin)) != std::string_view::npos;) {
    const std::string certificate(published.substr(begin, end + kEnd.size() - begin));
    if (!Contains(own, certificate) && net::EndOf(certificate + "\n") > now)
      StrAppend(&own, own.empty() || own.ends_with('\n') ? "" : "\n", certificate, "\n");
  }
  return own;
}

}  // namespace

std::vector<Json> AuthenticationConfigMaps(const FaceContext& face, const PublishedCas& cas) {
  std::vector<Json> maps;
  const auto add = [&maps](const char* name, Json data) {
    maps.push_back(
        {{"metadata", {{"name", name}, {"namespace", "kube-system"}}}, {"data", std::move(data)}});
  };
  if (Json data = ExtensionAuthenticationData(face.options, cas); !data.empty())
    add(kExtensionAuthentication, std::move(data));
  if (face.options.authentication.enabled)
    add("kube-apiserver-legacy-service-account-token-tracking", {{"since", TodayInUtc(face)}});
  return maps;
}

StoreTxn PlanChangedCas(const FaceContext& face, const PublishedCas& cas, const StoreView& view) {
  const Json wanted = ExtensionAuthenticationData(face.options, cas);
  // kube-apiserver adds its own CAs, and would again.
  if (wanted.empty() || HasKubeApiServer(view)) return {};
  const ServerWrite write(*FindResource("", "v1", "configmaps"),
                          {"kube-system", kExtensionAuthentication}, face.addresses,
                          face.options.now());
  Result<WritePlan> plan = write.Update(
      [&](Json object) -> Result<Json> {
        for (const auto& [key, value] : wanted.items()) {
          const std::string own = value.get<std::string>();
          const std::string published = StringAt(object, {"data", key});
          object["data"][key] =
              !key.ends_with("ca-file")
                  ? UnionOfJsonLists(published, own)
                  : UnionOfBundles(cas.keeps_others ? published : "", own, face.options.now());
        }
        return object;
      },
      view);
  return plan.ok() ? std::move(plan->txn) : StoreTxn();
}

bool CanReadPublishedCas(const StoreView& view) {
  const Resource& maps = *FindResource("", "v1", "configmaps");
  return ReadPair(view, StorageKey(maps, {"kube-system", kExtensionAuthentication})).ok();
}

StoreTxn PlanLastUsed(const FaceContext& face, const std::string& key, const StoreView& view) {
  const Resource& secrets = *FindResource("", "v1", "secrets");
  const std::string path = key.substr(secrets.storage_prefix.size() + 1);
  const size_t slash = path.find('/');
  const ServerWrite write(secrets, {path.substr(0, slash), path.substr(slash + 1)}, face.addresses,
                          face.options.now());
  Result<WritePlan> plan = write.Update(
      [&face](Json secret) -> Result<Json> {
        secret["metadata"]["labels"][kLastUsedLabel] = TodayInUtc(face);
        return secret;
      },
      view);
  return plan.ok() ? std::move(plan->txn) : StoreTxn();
}

}  // namespace pintle::server::kube
