// ServiceAccount: as whom a new pod comes to this server: its account must be there, and gives it a
// token and the secrets that its images are pulled with.
// Source: kube-apiserver, plugin/pkg/admission/serviceaccount.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/go_bool.h"
#include "object/model/document/path.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/random.h"
#include "server/kube/selection/references.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kDefaultAccount = "default";
constexpr const char* kTokenFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr std::string_view kTokenVolume = "kube-api-access-";
constexpr int kTokenSeconds = 3607;  // upstream's: an hour, and odd enough to be told from others'
constexpr int kReadableByAll = 0644;

// Controllers make this account in each namespace. A pod may be quicker, and makes it then in the
// same transaction.
Result<Json> AddDefaultAccount(AdmissionRequest& request, const Resource& accounts) {
  const PlanContext& asked = request.context;
  Json account = {{"kind", accounts.kind},
                  {"apiVersion", accounts.group_version()},
                  {"metadata", {{"name", kDefaultAccount}}}};
  KUBE_ASSIGN_OR_RETURN(
      WritePlan plan, asked.plan_server_create(asked, accounts, std::move(account), request.view));
  request.plan.txn.Add(std::move(plan.txn));
  return std::move(plan.object);
}

Result<Json> FindAccount(AdmissionRequest& request, const Json& pod) {
  static const Resource* const accounts = FindResource("", "v1", "serviceaccounts");
  const std::string& name_space = request.context.info.name_space;
  const std::string name = StringAt(pod, {"spec", "serviceAccountName"});
  KUBE_ASSIGN_OR_RETURN(Json account, ReadGuarded(request, *accounts, {name_space, name}));
  if (!account.is_null()) return account;
  if (name == kDefaultAccount) return AddDefaultAccount(request, *accounts);
  return RefusedByAdmission(request, pod,
                            StrCat("error looking up service account ", name_space, "/", name,
                                   ": serviceaccount ", Quoted(name), " not found"));
}

bool WantsToken(const Json& account, const Json& spec) {
  const char* field = "automountServiceAccountToken";
  const Json& own = At(spec, {field});
  return own.is_null() ? At(account, {field}) != false : own == true;
}

// False when the container has something else there.
bool MountToken(Json& container, const std::string& volume) {
  Json& mounts = container["volumeMounts"];
  if (!mounts.is_array()) mounts = Json::array();
  const bool is_taken = std::any_of(mounts.begin(), mounts.end(), [](const Json& each) {
    return StringAt(each, {"mountPath"}) == kTokenFolder;
  });
  if (is_taken) return false;
  mounts.push_back({{"name", volume}, {"readOnly", true}, {"mountPath", kTokenFolder}});
  return true;
}

// The token, whom to believe about the server's certificate, and the pod's namespace.
Json TokenSources() {
  const Json token = {{"path", "token"}, {"expirationSeconds", kTokenSeconds}};
  const Json certificate = {{"key", "ca.crt"}, {"path", "ca.crt"}};
  const Json authorities = {{"name", "kube-root-ca.crt"}, {"items", Json::array({certificate})}};
  const Json place = {{"apiVersion", "v1"}, {"fieldPath", "metadata.namespace"}};
  const Json file = {{"path", "namespace"}, {"fieldRef", place}};
  return Json::array({{{"serviceAccountToken", token}},
                      {{"configMap", authorities}},
                      {{"downwardAPI", {{"items", Json::array({file})}}}}});
}

void GiveToken(Json& spec) {
  const Json& volumes = At(spec, {"volumes"});
  const auto found = std::find_if(volumes.begin(), volumes.end(), [](const Json& each) {
    return StringAt(each, {"name"}).starts_with(kTokenVolume);
  });
  const bool is_there = found != volumes.end();
  const std::string volume =
      is_there ? StringAt(*found, {"name"}) : StrCat(kTokenVolume, RandomNameSuffix());
  bool is_mounted = false;
  for (const char* list : {"initContainers", "containers"}) {
    ForEach(spec, list,
            [&](Json& container) { is_mounted = MountToken(container, volume) || is_mounted; });
  }
  if (is_there || !is_mounted) return;
  Json& all = spec["volumes"];
  if (!all.is_array()) all = Json::array();
  const Json projected = {{"defaultMode", kReadableByAll}, {"sources", TokenSources()}};
  all.push_back({{"name", volume}, {"projected", projected}});
}

// A secret that a pod uses, and how messages begin that speak of it.
struct SecretUse {
  std::string how;
  std::string secret;
};

std::vector<SecretUse> SecretUsesIn(const Json& spec) {
  constexpr std::pair<const char*, const char*> kLists[] = {
      {"initContainers", "init container "},
      {"containers", "container "},
      {"ephemeralContainers", "ephemeral container "}};
  std::vector<SecretUse> uses;
  const auto add = [&](std::string how, std::string secret) {
    if (!secret.empty()) uses.push_back({std::move(how), std::move(secret)});
  };
  for (const Json& volume : At(spec, {"volumes"}))
    add("volume with", StringAt(volume, {"secret", "secretName"}));
  for (const auto& [list, called] : kLists) {
    for (const Json& container : At(spec, {list})) {
      const std::string who = StrCat(called, StringAt(container, {"name"}), " with env");
      for (const Json& each : At(container, {"env"}))
        add(StrCat(who, "Var ", StringAt(each, {"name"}), " referencing"),
            StringAt(each, {"valueFrom", "secretKeyRef", "name"}));
      for (const Json& each : At(container, {"envFrom"}))
        add(StrCat(who, "From referencing"), StringAt(each, {"secretRef", "name"}));
    }
  }
  return uses;
}

// An account may say that its pods use no secrets but its own. Why not; empty: they may.
std::string AgainstSecrets(const Json& account, const Json& spec) {
  const std::string enforces =
      StringAt(account, {"metadata", "annotations", "kubernetes.io/enforce-mountable-secrets"});
  if (!base::ParseGoBool(Lower(enforces)).value_or(false)) return {};
  const std::string why = StrCat(" is not allowed because service account ", Name(account),
                                 " does not reference that ");
  const std::set<std::string> secrets = ValuesOf(At(account, {"secrets"}), "name");
  const std::set<std::string> pull_secrets = ValuesOf(At(account, {"imagePullSecrets"}), "name");
  for (const SecretUse& use : SecretUsesIn(spec)) {
    if (!secrets.contains(use.secret))
      return StrCat(use.how, " secret.secretName=\"", use.secret, "\"", why, "secret");
  }
  const Json& pulls = At(spec, {"imagePullSecrets"});
  for (size_t i = 0; i < pulls.size(); ++i) {
    const std::string name = StringAt(pulls[i], {"name"});
    if (!pull_secrets.contains(name))
      return StrCat("imagePullSecrets[", i, "].name=\"", name, "\"", why, "imagePullSecret");
  }
  return {};
}

// A static pod runs without this server, so that nothing can be fetched for it.
std::string AgainstMirror(const Json& pod) {
  const std::string reference = FirstReferenceOf(pod);
  if (reference == "serviceaccounts") return "a mirror pod may not reference service accounts";
  if (reference == "secrets") return "a mirror pod may not reference secrets";
  for (const Json& volume : At(pod, {"spec", "volumes"})) {
    for (const Json& source : At(volume, {"projected", "sources"})) {
      if (!At(source, {"serviceAccountToken"}).is_null())
        return "a mirror pod may not use ServiceAccountToken volume projections";
    }
  }
  return {};
}

}  // namespace

// Not for the mirror of a static pod: its node is not to get a token by it.
Result<Done> NameDefaultAccount(AdmissionRequest& request, Json& pod) {
  // Without the rest of the plug-in, upstream accepts an update that is the pod as it was created.
  const bool applies = request.is_create() ||
                       (!request.context.admission->Has(AdmissionPlugin::kServiceAccount) &&
                        StringAt(*request.old, {"spec", "serviceAccountName"}) == kDefaultAccount);
  if (applies && !IsMirror(pod) && StringAt(pod, {"spec", "serviceAccountName"}).empty()) {
    pod["spec"]["serviceAccountName"] = kDefaultAccount;
    pod["spec"]["serviceAccount"] = kDefaultAccount;
  }
  return Done{};
}

Result<Done> SetPodAccount(AdmissionRequest& request, Json& pod) {
  if (!request.is_create()) return Done{};
  if (IsMirror(pod)) return CheckPodSecrets(request, pod);
  KUBE_ASSIGN_OR_RETURN(request.account, FindAccount(request, pod));
  Json& spec = pod["spec"];
  if (WantsToken(request.account, spec)) GiveToken(spec);
  const Json& secrets = At(request.account, {"imagePullSecrets"});
  if (At(spec, {"imagePullSecrets"}).empty() && !secrets.empty())
    spec["imagePullSecrets"] = secrets;
  return Done{};
}

Result<Done> CheckPodSecrets(AdmissionRequest& request, const Json& pod) {
  if (!request.is_create()) return Done{};
  const std::string why =
      IsMirror(pod) ? AgainstMirror(pod) : AgainstSecrets(request.account, At(pod, {"spec"}));
  if (why.empty()) return Done{};
  return RefusedByAdmission(request, pod, why);
}

Result<Done> CheckEphemeralSecrets(AdmissionRequest& request, const Json& pod) {
  KUBE_ASSIGN_OR_RETURN(const Json account, FindAccount(request, pod));
  const std::string why =
      AgainstSecrets(account, {{"ephemeralContainers", At(pod, {"spec", "ephemeralContainers"})}});
  if (why.empty()) return Done{};
  return RefusedByAdmission(request, pod, why);
}

}  // namespace pintle::server::kube
