// EncryptionConfiguration, from its text to rules. Whatever is not understood is refused: a field
// that is passed over may be the one that was to encrypt something.
#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/digest.h"
#include "base/go_duration.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/request/config_object.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::kube {
namespace {

constexpr char kTopLevel[] = "the file";

absl::Status Wrong(const std::string& where, std::string_view why) {
  return AtField(where, absl::InvalidArgumentError(StrCat(where, ": ", why)));
}

// `where` is an object with no other fields than these; a field without a value is as good as none.
absl::Status CheckFields(const std::string& where, Json& object,
                         std::initializer_list<std::string_view> known) {
  if (!object.is_object()) return Wrong(where, "must be an object");
  for (auto it = object.begin(); it != object.end();) {
    if (std::find(known.begin(), known.end(), it.key()) == known.end())
      return AtField(
          where == kTopLevel ? it.key() : StrCat(where, ".", it.key()),
          absl::InvalidArgumentError(StrCat(where, ": unknown field ", Quoted(it.key()))));
    it = it->is_null() ? object.erase(it) : std::next(it);
  }
  return absl::OkStatus();
}

absl::StatusOr<Json> ListAt(const std::string& where, const Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || (found->is_array() && found->empty()))
    return Wrong(where, StrCat("at least one of ", name, " is required"));
  if (!found->is_array()) return Wrong(StrCat(where, ".", name), "must be a list");
  return *found;
}

struct ProviderSort {
  std::string_view name;
  std::string_view prefix;
  std::string_view no_key;
  std::initializer_list<size_t> key_bytes;
  std::string_view wanted_bytes;
  std::unique_ptr<const crypto::ValueCipher> (*make)(std::string key);
};

const ProviderSort kSorts[] = {
    {"aesgcm",
     "k8s:enc:aesgcm:v1:",
     "no matching key was found for the provided AES transformer",
     {16, 24, 32},
     "16, 24 or 32",
     crypto::MakeAesGcm},
    {"aescbc",
     "k8s:enc:aescbc:v1:",
     "no matching key was found for the provided AES transformer",
     {16, 24, 32},
     "16, 24 or 32",
     crypto::MakeAesCbc},
    {"secretbox",
     "k8s:enc:secretbox:v1:",
     "no matching key was found for the provided Secretbox transformer",
     {32},
     "32",
     crypto::MakeSecretbox},
};

// The message never has the secret.
absl::StatusOr<ValueProvider::Key> KeyOf(const std::string& where, Json object,
                                         const ProviderSort& sort) {
  PINTLE_RETURN_IF_ERROR(CheckFields(where, object, {"name", "secret"}));
  const std::string name = StringAt(object, {"name"});
  if (name.empty()) return Wrong(StrCat(where, ".name"), "is required");
  std::string packed = StringAt(object, {"secret"}), secret;
  if (packed.empty()) return Wrong(StrCat(where, ".secret"), "is required");
  std::erase_if(packed, [](char c) { return c == '\n' || c == '\r'; });
  if (packed.size() % 4 != 0 || !absl::Base64Unescape(packed, &secret))
    return Wrong(StrCat(where, ".secret"), "is not base64");
  if (std::find(sort.key_bytes.begin(), sort.key_bytes.end(), secret.size()) ==
      sort.key_bytes.end())
    return Wrong(StrCat(where, ".secret"),
                 StrCat("is a key of ", secret.size(), " bytes, expected ", sort.wanted_bytes));
  const std::string digest = crypto::Sha256(StrCat("key ID of ", sort.name, secret)).substr(0, 4);
  return ValueProvider::Key{StrCat(name, ":"), sort.make(std::move(secret)),
                            StrCat(name, "/", absl::BytesToHexString(digest))};
}

// The KMS providers of one file.
struct KmsProviders {
  KmsPlugins& all;
  const HostPaths& host_paths;
  std::vector<KmsPlugin*>& named;
};

absl::StatusOr<ValueProvider> KmsProviderOf(const std::string& where, Json& settings,
                                            KmsProviders& kms) {
  constexpr std::string_view kScheme = "unix://";
  PINTLE_RETURN_IF_ERROR(
      CheckFields(where, settings, {"apiVersion", "name", "endpoint", "timeout", "cachesize"}));
  const std::string version = StringAt(settings, {"apiVersion"}),
                    name = StringAt(settings, {"name"});
  if (version.empty() || version == "v1")
    return AtField(where, absl::UnimplementedError(
                              StrCat(where, ": KMS v1 is not supported: set apiVersion: v2")));
  if (version != "v2") return Wrong(where + ".apiVersion", "must be v2");
  if (settings.contains("cachesize")) return Wrong(where + ".cachesize", "is not supported in v2");
  if (name.empty() || Contains(name, ":"))
    return Wrong(where + ".name", "is required, and must have no colon");
  const std::string endpoint = StringAt(settings, {"endpoint"});
  if (!endpoint.starts_with("unix:///") || endpoint.size() < kScheme.size() + 2)
    return Wrong(where + ".endpoint", "must be unix:///PATH or unix:///@NAME");
  absl::Duration timeout = absl::Seconds(3);
  if (settings.contains("timeout"))
    timeout = base::ParseGoDuration(StringAt(settings, {"timeout"})).value_or(absl::ZeroDuration());
  if (timeout <= absl::ZeroDuration())
    return Wrong(where + ".timeout", "must be a positive duration, such as 3s");
  if (std::ranges::any_of(kms.named,
                          [&](const KmsPlugin* each) { return each->settings().name == name; }))
    return Wrong(where + ".name",
                 StrCat("duplicate KMS provider name ", name, ", names must be unique"));
  const std::string path = endpoint.substr(kScheme.size());
  KmsPlugin& plugin = kms.all.FindOrAdd(
      {name, path.starts_with("/@") ? path.substr(1) : PathOnHost(kms.host_paths, path), timeout});
  kms.named.push_back(&plugin);
  return ValueProvider{
      .prefix = StrCat("k8s:enc:kms:v2:", name, ":"), .keys = {}, .no_key = {}, .kms = &plugin};
}

absl::StatusOr<ValueProvider> ProviderOf(const std::string& where, Json object, KmsProviders& kms) {
  PINTLE_RETURN_IF_ERROR(
      CheckFields(where, object, {"aesgcm", "aescbc", "secretbox", "identity", "kms"}));
  if (object.size() != 1)
    return Wrong(where,
                 "each element must have exactly one of identity, aesgcm, aescbc, secretbox, kms");
  const std::string name = object.begin().key();
  const std::string inner = StrCat(where, ".", name);
  Json& settings = *object.begin();
  if (name == "kms") return KmsProviderOf(inner, settings, kms);
  ValueProvider provider;
  if (name == "identity") {
    PINTLE_RETURN_IF_ERROR(CheckFields(inner, settings, {}));
    return provider;
  }
  const ProviderSort& sort = *std::ranges::find(kSorts, name, &ProviderSort::name);
  provider.prefix = sort.prefix;
  provider.no_key = sort.no_key;
  PINTLE_RETURN_IF_ERROR(CheckFields(inner, settings, {"keys"}));
  PINTLE_ASSIGN_OR_RETURN(const Json keys, ListAt(inner, settings, "keys"));
  for (size_t i = 0; i < keys.size(); ++i) {
    PINTLE_ASSIGN_OR_RETURN(ValueProvider::Key key,
                            KeyOf(StrCat(inner, ".keys[", i, "]"), keys[i], sort));
    provider.keys.push_back(std::move(key));
  }
  return provider;
}

// "secrets", "deployments.apps", "*." (all of core), "*.apps", "*.*".
absl::StatusOr<GroupResource> KindOf(const std::string& where, const Json& value) {
  if (!value.is_string() || value.get_ref<const std::string&>().empty())
    return Wrong(where, "is not a valid resource name");
  const std::string text = value;
  if (Lower(text) != text) return Wrong(where, StrCat(text, ": must be lowercase"));
  // An item that is indented too far continues the one before it.
  if (text.find_first_of(" \t\n,") != std::string::npos)
    return Wrong(where, StrCat(Quoted(text), " is not one resource; check the list's indentation"));
  if (text == "*")
    return Wrong(where, "use '*.' for all resources in the core group, or '*.*' for all resources");
  if (text == "apiserveripinfo" || text == "serviceipallocations" ||
      text == "servicenodeportallocations")
    return Wrong(where, StrCat(text, " cannot be encrypted"));
  const size_t dot = std::min(text.find('.'), text.size());
  GroupResource kind{text.substr(std::min(dot + 1, text.size())), text.substr(0, dot)};
  if (kind.group == "events.k8s.io") return Wrong(where, "events are stored as 'events'");
  if (kind.group == "extensions") return Wrong(where, "the 'extensions' group has been removed");
  if (kind.group == "*" && kind.resource != "*")
    return Wrong(where, StrCat(text, ": a wildcard group requires a wildcard resource"));
  return kind;
}

std::string NameOf(const GroupResource& kind) {
  return kind.group.empty() && kind.resource != "*" ? kind.resource
                                                    : StrCat(kind.resource, ".", kind.group);
}

bool Covers(const GroupResource& rule, const GroupResource& kind) {
  return rule.resource == "*" && (rule.group == "*" || rule.group == kind.group);
}

// Within one list each says something that the others do not.
absl::StatusOr<std::vector<GroupResource>> EncryptedKindsOf(const std::string& where,
                                                            const Json& list) {
  std::vector<GroupResource> kinds;
  for (size_t i = 0; i < list.size(); ++i) {
    PINTLE_ASSIGN_OR_RETURN(const GroupResource kind, KindOf(StrCat(where, "[", i, "]"), list[i]));
    for (const GroupResource& other : kinds) {
      if (other == kind) return Wrong(where, StrCat(NameOf(kind), " is listed twice"));
      if (Covers(other, kind) || Covers(kind, other))
        return Wrong(where, StrCat(NameOf(other), " and ", NameOf(kind), " overlap"));
    }
    kinds.push_back(kind);
  }
  return kinds;
}

// Also as it was called in Kubernetes 1.7 to 1.12.
bool IsEncryptionConfiguration(const Json& document) {
  const std::string kind = StringAt(document, {"kind"}),
                    version = StringAt(document, {"apiVersion"});
  return (kind == "EncryptionConfiguration" && version == "apiserver.config.k8s.io/v1") ||
         (kind == "EncryptionConfig" && version == "v1");
}

absl::StatusOr<Json> ReadDocument(std::string_view text) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<Json> documents, ParseConfigDocuments(text));
  if (documents.empty()) return absl::InvalidArgumentError("the file is empty");
  if (documents.size() > 1)
    return absl::InvalidArgumentError("multiple YAML documents are not supported");
  Json& document = documents.front();
  if (!IsEncryptionConfiguration(document))
    return AtField(
        StringAt(document, {"kind"}) == "EncryptionConfiguration" ? "apiVersion" : "kind",
        absl::InvalidArgumentError(
            "expected kind: EncryptionConfiguration and apiVersion: apiserver.config.k8s.io/v1"));
  PINTLE_RETURN_IF_ERROR(CheckFields(kTopLevel, document, {"kind", "apiVersion", "resources"}));
  return std::move(document);
}

// Fills `by_kind`, which is EncryptionRules' own map.
template <typename KeysByKind>
absl::Status ReadEncryptionRules(std::string_view text, KmsProviders kms, KeysByKind& by_kind) {
  PINTLE_ASSIGN_OR_RETURN(const Json document, ReadDocument(text));
  PINTLE_ASSIGN_OR_RETURN(Json all, ListAt(kTopLevel, document, "resources"));
  for (size_t i = 0; i < all.size(); ++i) {
    const std::string where = StrCat("resources[", i, "]");
    PINTLE_RETURN_IF_ERROR(CheckFields(where, all[i], {"resources", "providers"}));
    PINTLE_ASSIGN_OR_RETURN(const Json resources, ListAt(where, all[i], "resources"));
    PINTLE_ASSIGN_OR_RETURN(const std::vector<GroupResource> kinds,
                            EncryptedKindsOf(StrCat(where, ".resources"), resources));
    PINTLE_ASSIGN_OR_RETURN(const Json listed, ListAt(where, all[i], "providers"));
    std::vector<ValueProvider> providers;
    for (size_t j = 0; j < listed.size(); ++j) {
      PINTLE_ASSIGN_OR_RETURN(ValueProvider provider,
                              ProviderOf(StrCat(where, ".providers[", j, "]"), listed[j], kms));
      providers.push_back(std::move(provider));
    }
    for (const GroupResource& kind : kinds) {
      for (const auto& [earlier, keys] : by_kind) {
        if (Covers(earlier, kind))
          return Wrong(where, StrCat("resource ", Quoted(NameOf(kind)),
                                     " is masked by earlier rule ", Quoted(NameOf(earlier))));
      }
      const auto [place, is_new] = by_kind.try_emplace(kind, providers);
      if (!is_new) place->second.Append(providers);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<EncryptionRules> EncryptionRules::Parse(std::string_view text,
                                                       std::shared_ptr<KmsPlugins> kms,
                                                       const HostPaths& host_paths) {
  EncryptionRules rules;
  rules.kms_ = std::move(kms);
  const absl::Status status =
      ReadEncryptionRules(text, {*rules.kms_, host_paths, rules.kms_plugins_}, rules.keys_);
  if (!status.ok()) return WithLineOfField(text, status);
  return rules;
}

std::map<std::string, std::vector<std::string>> EncryptionRules::KeyIds() const {
  std::map<std::string, std::vector<std::string>> ids;
  for (const auto& [kind, keys] : keys_) ids[NameOf(kind)] = keys.KeyIds();
  return ids;
}

}  // namespace pintle::server::kube
