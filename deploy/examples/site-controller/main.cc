// A controller for the custom resource Site (manifests.yaml): each Site gets a Deployment, and its
// status says how many replicas are ready. Run several; the one that holds the Lease acts.
#include <pintle/owned_objects.h>
#include <pintle/run_controllers.h>

#include <iostream>
#include <string>

namespace {

using namespace pintle::client;
using namespace pintle::client::controllers;

constexpr char kName[] = "site-controller";
const ResourceType kSites{
    .group = "example.com", .version = "v1", .resource = "sites", .kind = "Site"};

Json DeploymentFor(const Json& site) {
  const Json labels = {{"example.com/site", Uid(site)}};
  const Json container = {{"name", "web"}, {"image", Str(site, "spec.image")}};
  Json deployment;
  Set(deployment, "metadata.name", Name(site));
  // The garbage collector deletes the Deployment with its Site.
  SetControllerReference(kSites, site, deployment);
  Set(deployment, "spec.replicas", Int(site, "spec.replicas"));
  Set(deployment, "spec.selector.matchLabels", labels);
  Set(deployment, "spec.template.metadata.labels", labels);
  Set(deployment, "spec.template.spec.containers", Json::array({container}));
  return deployment;
}

// The decision is a pure function: a unit test passes objects in and reads the Plan.
Plan Reconcile(const ObjectPtr& site, const ObjectPtr& deployment) {
  Plan plan;
  if (site == nullptr || Deleting(*site)) return plan;
  if (deployment != nullptr && !IsControlledBy(*deployment, *site)) {
    plan.RequeueAfter(absl::Seconds(5));  // not ours, so no event reports its deletion
    return plan;
  }
  Action apply{.request = ApplyObject(Deployments(), DeploymentFor(*site), kName)};
  apply.on_failure = EventNote{kSites, site, /*warning=*/true, "ApplyFailed", "Deployment: "};
  plan.actions.push_back(std::move(apply));

  const Json status = {
      {"observedGeneration", Int(*site, "metadata.generation")},
      {"readyReplicas", deployment == nullptr ? 0 : Int(*deployment, "status.readyReplicas")}};
  if (status != At(*site, "status")) {
    Json updated = *site;  // with its resourceVersion: if the cache is stale, this is retried
    updated["status"] = status;
    plan.actions.push_back({.request = UpdateSubresource(kSites, updated, "status")});
  }
  return plan;
}

class SiteController final : public Controller {
 public:
  explicit SiteController(Context context)
      : Controller(context, kName, /*workers=*/4),
        sites_(ReadPrimary(context.informers.Of(kSites))),
        deployments_(ReadOwned(context.informers.Of(Deployments()), kSites)) {}

 private:
  // A Site and its Deployment have the same key, "namespace/name".
  Plan Sync(const std::string& key) override {
    std::cerr << "reconciling " + key + "\n";
    return Reconcile(sites_.Get(key), deployments_.Get(key));
  }

  Informer& sites_;
  Informer& deployments_;
};

absl::Status Run(const std::string& address) {
  const absl::StatusOr<ClusterConfig> config = LoadDefaultConfig();
  if (!config.ok()) return config.status();
  RunOptions options{
      .name = kName, .health_probe_bind_address = address, .metrics_bind_address = address};
  // A faster failover than the defaults of 15, 10 and 2 seconds.
  options.election.lease_duration = absl::Seconds(5);
  options.election.renew_deadline = absl::Seconds(4);
  options.election.retry_period = absl::Milliseconds(500);
  return RunControllers(*config, options, {Factory<SiteController>()});
}

}  // namespace

// With an address such as :8081, it serves /healthz, /readyz and /metrics there.
int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "");
  if (!status.ok()) std::cerr << kName << ": " << status.message() << '\n';
  return status.ok() ? 0 : 1;
}
