// `pintle chart keyring` and `stop`, which use the Kubernetes API (docs/decisions/0044-chart.md).
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "base/timers.h"
#include "object/dotted_path.h"
#include "server/cli/command/functions.h"
#include "server/cli/member/stateful_set.h"
#include "server/cli/undo/http_api.h"

namespace pintle::server::cli {
namespace {

void AddStatefulSetOptions(CLI::App& app, ObjectReference& set) {
  set = {.api_version = "apps/v1", .kind = "StatefulSet"};
  AddOption(app, "STATEFULSET", set.name, "The StatefulSet's name")->required();
  AddOption(app, "-n,--namespace NAME", set.name_space, "Its namespace")->required();
}

// The pod's own variables have the number with which it was created. 0: unknown.
absl::StatusOr<size_t> WantedReplicas(const ObjectReference& set) {
  PINTLE_ASSIGN_OR_RETURN(HttpApi api, HttpApi::OfKubeconfig(""));
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json object, api.Get(set));
  // Unlike spec.replicas, it stays when pods are only stopped, as for a recovery.
  const nlohmann::json& annotations = At(object, "metadata.annotations");
  const std::string text =
      annotations.is_object() ? annotations.value("pintle.dev/members", "") : "";
  size_t replicas = 0;
  return absl::SimpleAtoi(text, &replicas) ? replicas : 0;
}

}  // namespace

absl::Status ChartKeyringCommand(CLI::App& app, Context& context) {
  ObjectReference set;
  std::string name, key;
  AddStatefulSetOptions(app, set);
  AddOption(app, "SECRET", name, "The Secret's name")->required();
  AddOption(app, "KEY", key, "The keyring's key in it")->required();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(HttpApi api, HttpApi::OfKubeconfig(""));
  PINTLE_ASSIGN_OR_RETURN(const auto existing, api.Get({"v1", "Secret", set.name_space, name}));
  if (!existing.is_null()) return Execute({.notes = {"The Secret exists; nothing to do."}}, {});
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json running, api.Get(set));
  if (Int(running, "status.readyReplicas") > 0) {
    return Obstacle("the Secret " + name + " is missing, but members are running",
                    "Put it back. A new keyring would not fit their data.");
  }
  const absl::Time now = absl::Now();
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keys, keyring::MakeKeyring(now));
  const net::CertifiedKey& ca = keys.current.etcd_authority;
  PINTLE_ASSIGN_OR_RETURN(
      const net::CertifiedKey client,
      keyring::MakeClientCertificate(ca, "root", {}, absl::InfiniteDuration(), now));
  nlohmann::json secret = {{"apiVersion", "v1"}, {"kind", "Secret"}};
  secret["metadata"] = {{"name", name}, {"namespace", set.name_space}};
  secret["data"] = {{key, absl::Base64Escape(keyring::ToText(keys))},
                    {"ca.crt", absl::Base64Escape(ca.certificate)},
                    {"tls.crt", absl::Base64Escape(client.certificate)},
                    {"tls.key", absl::Base64Escape(client.key)}};
  const auto create = [&] { return api.CreateByName(secret).status(); };
  return Execute({.steps = {{"create the Secret " + name, create}}}, {});
}

absl::Status ChartStopCommand(CLI::App& app, Context& context) {
  ObjectReference set;
  AddStatefulSetOptions(app, set);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  // The Service needs about this long to stop sending new connections here.
  absl::StatusOr<size_t> replicas;
  const absl::Duration pause = base::Timer("chart.stop_pause", absl::Seconds(1));
  for (int attempt = 0; attempt < 3; ++attempt, absl::SleepFor(pause)) {
    if (!replicas.ok()) replicas = WantedReplicas(set);
  }
  if (replicas.value_or(0) == 0) return replicas.status();
  PINTLE_ASSIGN_OR_RETURN(const Installation member, FindInstallation({.is_to_be_run = true}));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          Connector::ForMember(member, ClientFlagsFromVariables()));
  return RemoveSurplusMembers(member, connector, *replicas, /*is_stopping=*/true);
}

}  // namespace pintle::server::cli
