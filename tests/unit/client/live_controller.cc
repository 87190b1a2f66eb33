// The controller of test_live.py, on the installed headers. Each ConfigMap with the label `live`
// gets a Secret with a generated name. The arguments are a namespace and the address of the probes.
#include <pintle/finalizers.h>
#include <pintle/owned_objects.h>
#include <pintle/run_controllers.h>

#include <iostream>
#include <stdexcept>

namespace pintle::client::controllers {
namespace {

const ResourceType kSecrets{"", "v1", "secrets", "Secret"};

class LiveController final : public Controller {
 public:
  LiveController(Context context, const std::string& name_space)
      : Controller(context, "live", /*workers=*/1),
        maps_(
            ReadPrimary(context.informers.Filtered(ConfigMaps(), {name_space, "live", "", false}))),
        secrets_(ReadOwned(context.informers.Filtered(kSecrets, {name_space, "", "", true}),
                           ConfigMaps())) {}

 private:
  void OnStarted() override {
    timer_ = context().loop.After(absl::ZeroDuration(), [] { throw std::runtime_error("timer"); });
    context().loop.executor.Post([] { throw std::runtime_error("posted"); });
    throw std::runtime_error("started");
  }

  Plan Sync(const std::string& key) override {
    const ObjectPtr map = maps_.Get(key);
    if (map == nullptr) return {};
    return WithFinalizer(
        ConfigMaps(), *map, "example.com/live", [&] { return Apply(*map); },
        [&] { return CleanUp(*map); });
  }

  Plan Apply(const Json& map) {
    if (!OwnedBy(secrets_, map).empty()) return {};
    Json secret = {{"stringData", map.at("data")}};  // throws without data
    Set(secret, "metadata.generateName", Name(map));
    SetControllerReference(ConfigMaps(), map, secret);
    return {.actions = {{.request = CreateObject(kSecrets, secret)}}};
  }

  Plan CleanUp(const Json& map) {
    Plan plan;
    for (const ObjectPtr& secret : OwnedBy(secrets_, map))
      plan.actions.push_back({DeleteObject(kSecrets, Namespace(map), Name(*secret), {}), {404}});
    return plan;
  }

  Informer& maps_;
  Informer& secrets_;
  Loop::Timer timer_;
};

absl::Status RunLive(const std::string& name_space, const std::string& address) {
  const auto factory = [&name_space, attempts = 0](Context context) mutable {
    if (++attempts == 1) throw std::runtime_error("constructor");
    return std::make_unique<LiveController>(context, name_space);
  };
  RunOptions options{
      .name = name_space, .health_probe_bind_address = address, .metrics_bind_address = address};
  options.election.retry_period = absl::Milliseconds(200);
  // A busy machine must not end the term.
  options.election.renew_deadline = absl::Minutes(4);
  options.election.lease_duration = absl::Minutes(5);
  return RunControllers(LoadDefaultConfig().value(), options, {factory});
}

}  // namespace
}  // namespace pintle::client::controllers

int main(int count, char** arguments) {
  if (count != 3) return 2;
  const absl::Status status = pintle::client::controllers::RunLive(arguments[1], arguments[2]);
  std::cerr << status << '\n';
  return status.ok() ? 0 : 1;
}
