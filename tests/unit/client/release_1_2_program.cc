// Code that builds against the installed headers of release 1.2.0. Do not adapt it: if it stops
// building, so do users' programs.
#include <pintle/run_controllers.h>

using namespace pintle::client;
using namespace pintle::client::controllers;
using pintle::net::HttpClient;
using pintle::net::HttpClientRequest;

namespace {

// A program may use the names of the optional headers that it does not include.
Plan AddFinalizer(const ResourceType&, const Json&, std::string_view) { return {}; }
bool IsControlledBy(const Json&, const Json&) { return false; }
bool Owns(const Json& owner) { return IsControlledBy(owner, owner); }
ResourceType Secrets() { return {"", "v1", "secrets", "Secret", true}; }
struct Metrics {};

struct OwnLoop : Loop {
  explicit OwnLoop(pintle::net::Executor& on) : Loop{on, absl::UnixEpoch, std::mt19937_64(1)} {}
};

struct OwnTransport final : Transport {
  std::unique_ptr<Handle> Send(size_t, HttpClientRequest, HttpClient::Done) override { return {}; }
  std::unique_ptr<Handle> Stream(size_t, HttpClientRequest, HttpClient::StreamCallbacks) override {
    return {};
  }
};

struct OwnController final : Controller {
  explicit OwnController(Context context) : Controller(context, "own", kManyWorkers) {
    Read(context.informers.Filtered(Secrets(), {"", "", "", true}),
         Each([this](const ObjectPtr& object) { queue().Add(KeyOf(*object)); }));
  }
  Plan Sync(const std::string&) override { return AddFinalizer(Secrets(), Json(), "a"); }
  void SyncAsync(const std::string&, SyncDone done) override {
    done({Owns(Json()), false, ""}, absl::InfiniteDuration());
  }
  void EnqueueAll() override {}
  void OnStarted() override {}
  Metrics metrics;
};

}  // namespace

absl::Status WrittenForRelease12(pintle::net::Executor& executor) {
  constexpr absl::Duration kSecond = absl::Seconds(1);
  constexpr WorkQueueOptions kQueue{kSecond, kSecond, 10};
  const KubeClientOptions limits{5, 10, kSecond, kSecond, 100, "agent"};
  const LeaderElectionOptions lease{"default", "lease", "me", kSecond, kSecond, kSecond};
  OwnLoop original(executor);
  OwnLoop loop = original;
  OwnTransport transport;
  EndpointSet endpoints(2);
  endpoints.Failed(0);
  KubeClient client(loop, transport, endpoints, limits);
  EventRecorder events(loop, client, "own");
  InformerSet informers(loop, client);
  const WorkQueue queue(
      loop, kQueue, [] {}, [] {});
  const LeaderElection election(loop, client, lease, {[] {}, [] {}, nullptr});
  const OwnController controller({loop, client, events, informers});
  const ApiReply reply{409, "AlreadyExists", "", Json(), true};
  const ApiRequest request{"GET", "/api", "", Json(), "", kMetadataAccept, kSecond};
  RunPlan(client, events, {{Action{request, {404}, {}, {}, {}, {}}}, kSecond, reply.retried, false},
          [](const PlanResult&) {});
  const ClusterConfig config{{}, "default", {"", ""}, "", false, {"", ""}, {"", ""}, "", ""};
  return RunControllers(config, {"own", true, lease, limits}, {Factory<OwnController>()});
}
