// The library and the controllers while members, resources, clocks and callbacks fail.
#include <stdexcept>

#include "client/controllers/framework/finalizers.h"
#include "client/controllers/framework/owned_objects.h"
#include "gmock/gmock.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

using ::testing::HasSubstr;

// Delays or answers chosen requests in front of the server.
struct FaultyPath final : Transport {
  struct Delayed final : Handle {
    Loop::Timer timer;
    std::unique_ptr<Handle> sent;
  };
  FaultyPath(Loop& on, Transport& to) : loop(on), server(to) {}

  std::unique_ptr<Handle> Send(size_t member, net::HttpClientRequest request,
                               net::HttpClient::Done done) override {
    if (request.method != "POST") return server.Send(member, std::move(request), std::move(done));
    auto call = std::make_unique<Delayed>();
    call->timer =
        loop.After(std::min(create_time, request.timeout),
                   [this, member, request, raw = call.get(), done = std::move(done)]() mutable {
                     if (create_time > request.timeout)
                       return done(absl::DeadlineExceededError("timed out"));
                     raw->sent = server.Send(member, request, std::move(done));
                   });
    return call;
  }
  std::unique_ptr<Handle> Stream(size_t member, net::HttpClientRequest request,
                                 net::HttpClient::StreamCallbacks callbacks) override {
    if (request.target.find("/services") == std::string::npos)
      return server.Stream(member, std::move(request), std::move(callbacks));
    auto call = std::make_unique<Delayed>();
    call->timer =
        loop.After(absl::ZeroDuration(), [this, callbacks = std::move(callbacks)]() mutable {
          callbacks.on_head(service_watch_status, {});
          callbacks.on_end(absl::UnavailableError("unexpected EOF"));
        });
    return call;
  }

  Loop& loop;
  Transport& server;
  absl::Duration create_time;
  int service_watch_status = 503;
};

struct ScriptedController final : Controller {
  using Controller::Each, Controller::Read, Controller::ReadOwned, Controller::SyncDone;
  explicit ScriptedController(Context context) : Controller(context, "script", /*workers=*/1) {
    ReadPrimary(context.informers.Of(ConfigMaps()));
  }
  Plan Sync(const std::string& key) override { return plan(key); }
  void SyncAsync(const std::string& key, SyncDone done) override {
    ++runs;
    script ? script(std::move(done)) : Controller::SyncAsync(key, std::move(done));
  }

  std::function<Plan(const std::string&)> plan = [](const std::string&) { return Plan(); };
  std::function<void(SyncDone)> script;
  int runs = 0;
};

class SickClusterTest : public ClusterFixture {
 protected:
  SickClusterTest() {
    members_.Subscribe([this](size_t) { ++moves_; });
    informers_.Start();
    controller_.Start();
    Pass(1);
  }

  static ApiRequest NewAccount(const char* field = "generateName") {
    return CreateObject(ServiceAccounts(),
                        {{"metadata", {{field, "a"}, {"namespace", "default"}}}});
  }
  ApiReply Wait(ApiRequest request) {
    std::optional<ApiReply> reply;
    client_.Send(std::move(request), [&](ApiReply got) { reply = std::move(got); });
    v_.executor.AdvanceUntil([&] { return reply.has_value(); }, absl::Minutes(5));
    return reply.value();
  }
  int64_t Sent(const std::string& method, const std::string& text = "") const {
    return std::ranges::count_if(server_.log, [&](const auto& each) {
      return each.method == method && each.target.find(text) != std::string::npos;
    });
  }
  void FailOn(size_t sick, const std::string& text) {
    server_.intercept = [=](size_t member, const net::HttpClientRequest& request) {
      std::optional<net::HttpClientResponse> response;
      if (member == sick && request.target.find(text) != std::string::npos)
        response.emplace().status = 503;
      return response;
    };
  }

  int moves_ = 0;
  FaultyPath path_{v_.loop, server_};
  EndpointSet members_{3};
  KubeClient client_{v_.loop, path_, members_, {}};
  EventRecorder events_{v_.loop, client_, "test"};
  InformerSet informers_{v_.loop, client_};
  ScriptedController controller_{{v_.loop, client_, events_, informers_}};
};

TEST_F(SickClusterTest, WaitsOutTheServersTimeoutOnTheSameMember) {
  path_.create_time = absl::Seconds(60);
  EXPECT_TRUE(Wait(NewAccount()).ok());
  EXPECT_EQ(moves_, 0);
}

TEST_F(SickClusterTest, RepeatsNoCreateOrJsonPatchThatMayHaveBeenApplied) {
  for (const ApiRequest& request :
       {NewAccount(), NewAccount("name"),
        PatchObject(Pods(), "default", "p", PatchType::kJson, Json::array())}) {
    for (const int status : {201 /* without a body */, 408, 500, 502, 503, 504, 524}) {
      server_.log.clear();
      Reject(request.method, "", status);
      EXPECT_TRUE(Wait(request).OutcomeUnknown()) << status;
      EXPECT_EQ(Sent(request.method), 1) << status;
    }
  }
  server_.intercept = nullptr;
  server_.Freeze(0);
  const absl::Time start = v_.executor.now();
  EXPECT_TRUE(Wait(NewAccount()).OutcomeUnknown());
  EXPECT_LT(v_.executor.now() - start, absl::Seconds(15));
  EXPECT_EQ(Sent("POST"), 1);
}

TEST_F(SickClusterTest, RepeatsACreateThatWasNotAccepted) {
  server_.Down(0);
  int rejections = 4;
  server_.intercept = [&](size_t, const net::HttpClientRequest& request) {
    std::optional<net::HttpClientResponse> response;
    if (request.method != "POST" || rejections-- <= 0) return response;
    response.emplace().status = rejections % 2 == 0 ? 429 : 503;
    response->headers.Add("retry-after", "1");
    return response;
  };
  EXPECT_TRUE(Wait(NewAccount()).ok());
}

TEST_F(SickClusterTest, AKeyWaitsUntilItsCacheCanShowAnUnknownCreate) {
  Informer& accounts = controller_.Read(informers_.Of(ServiceAccounts()), {});
  controller_.plan = [&](const std::string&) {
    return accounts.objects().empty() ? Plan{{{NewAccount()}}} : Plan();
  };
  Reject("POST", "", 504);
  Create(ConfigMaps(), "owner");
  Pass(50);
  server_.intercept = nullptr;
  server_.RefuseStreams(true);
  server_.EndStreams(absl::OkStatus());
  server_.Do(NewAccount());  // it lands late
  Pass(100);
  server_.RefuseStreams(false);
  Pass(20);
  EXPECT_EQ(Sent("POST"), 1);
  EXPECT_EQ(controller_.runs, 2);
}

TEST_F(SickClusterTest, AKeyAlsoWaitsForAnUnknownCreateOutsideAPlan) {
  controller_.script = [&](ScriptedController::SyncDone done) {
    client_.Send(NewAccount(),
                 [done = std::move(done)](const ApiReply&) mutable { done({.ok = false}, {}); });
    if (controller_.runs == 2) throw 7;
  };
  Reject("POST", "", 504);
  Create(ConfigMaps(), "owner");
  Pass(120);
  EXPECT_EQ(Sent("POST"), 2);
}

TEST_F(SickClusterTest, ANewLeaderWaitsForInterruptedWatchesButNotForEver) {
  Informer& services = informers_.Of(Services());
  Create(ConfigMaps(), "owner");
  Pass(1);
  server_.RefuseStreams(true);
  server_.EndStreams(absl::OkStatus());
  Create(ConfigMaps(), "owned");
  Pass(60);
  server_.RefuseStreams(false);
  const Context context{v_.loop, client_, events_, informers_};
  ScriptedController next(context), with_failing_watch(context);
  with_failing_watch.Read(services, {});
  next.plan = [&](const std::string&) {
    EXPECT_EQ(informers_.Of(ConfigMaps()).objects().size(), 2);
    return Plan();
  };
  next.Start();
  with_failing_watch.Start();
  Pass(11);
  EXPECT_EQ(next.runs, 2);
  EXPECT_EQ(with_failing_watch.runs, 2);
}

TEST_F(SickClusterTest, AUserWithoutReadyzLeavesOnlyAFailedMemberAndOnlyForOneThatServesIt) {
  server_.intercept = [&](size_t member, const net::HttpClientRequest& request) {
    std::optional<net::HttpClientResponse> response;
    if (member == 0 && Exists(Nodes(), "outage")) response.emplace().status = 504;
    if (request.target == "/readyz") response.emplace().status = 403;
    if (member == 1) response.emplace().status = 401;
    return response;
  };
  Pass(20);
  EXPECT_EQ(moves_, 0);
  Create(Nodes(), "outage");
  Pass(20);
  EXPECT_EQ(moves_, 1);
  EXPECT_EQ(members_.current(), 2);
}

TEST_F(SickClusterTest, SilentWatchesOfASingleAddressAreReopened) {
  EndpointSet address(1);
  KubeClient client(v_.loop, server_, address, {});
  Informer nodes(v_.loop, client, Nodes(), {});
  nodes.Start();
  for (const char* name : {"a", "b", "c"}) {
    Pass(60);
    Create(Nodes(), name);
  }
  EXPECT_EQ(Sent("GET", "/nodes?"), 2) << "a list and a watch";
  Pass(80);
  EXPECT_EQ(Sent("GET", "/nodes?"), 3);

  LeaderElection election(v_.loop, client, {.identity = "me"}, {[] {}, [] { ADD_FAILURE(); }, {}});
  election.Start();
  for (int round = 0; round < 2; ++round) {
    Pass(1);
    server_.Freeze(0);
    Pass(3);
    server_.Up(0);
    Pass(10);
    EXPECT_EQ(Sent("GET", "/nodes?"), 4) << "at most once a minute";
  }
}

TEST_F(SickClusterTest, AReplicaSetKeepsTheNameOfAPodThatMayExist) {
  StartControllers({"replicaset"});
  std::optional<Json> late;
  server_.intercept = [&](size_t, const net::HttpClientRequest& request) {
    std::optional<net::HttpClientResponse> response;
    if (!request.target.ends_with("/pods")) return response;
    response.emplace().status = late ? 403 : 504;
    if (!late) late = Parse(request.body);
    return response;
  };
  Create(ReplicaSets(), "one", R"({"spec":{"selector":{"matchLabels":{"a":"b"}},
      "template":{"metadata":{"labels":{"a":"b"}},"spec":{}}}})");
  Pass(5);
  server_.intercept = nullptr;
  server_.Hold("pods");
  server_.Do(CreateObject(Pods(), late.value()));
  Pass(100);
  EXPECT_EQ(server_.All(Pods()).size(), 1);
  server_.Release();
  Merge(ReplicaSets(), "one", {{"spec", {{"replicas", 2}}}});
  Pass(1);
  EXPECT_EQ(server_.All(Pods()).size(), 2);
}

TEST_F(SickClusterTest, AFailingResourceOrClusterMovesNoWatch) {
  Informer& services = informers_.Of(Services());
  for (const int status : {200, 403, 429}) {
    path_.service_watch_status = status;
    Pass(20);
  }
  path_.service_watch_status = 503;
  FailOn(0, "/services");
  Create(Services(), "s");
  Pass(30);
  EXPECT_EQ(services.objects().size(), 1) << "listed again, through another member";
  Reject("GET", "", 503);
  Pass(60);
  EXPECT_EQ(moves_, 0);
  EXPECT_EQ(Sent("GET", "/configmaps?"), 2);
}

TEST_F(SickClusterTest, AnIdleWatchLeavesAHungOrCutOffMember) {
  server_.Freeze(0);
  server_.Freeze(1);
  Create(ConfigMaps(), "news");
  Pass(7);
  EXPECT_EQ(controller_.runs, 1);
  EXPECT_EQ(moves_, 1);
  server_.Up(1);
  FailOn(2, "/readyz");
  Pass(10);
  EXPECT_EQ(members_.current(), 1);
}

TEST_F(SickClusterTest, TheLeaseSurvivesAHungMemberAndEndsOnTimeWithoutAny) {
  KubeClient client(v_.loop, server_, members_, {});
  int losses = 0;
  LeaderElection election(
      v_.loop, client,
      {.identity = "me", .renew_deadline = absl::Seconds(4), .retry_period = absl::Seconds(1)},
      {[] { throw std::runtime_error("acquired"); }, [&] { ++losses; }, {}});
  election.Start();
  for (int round = 0; round < 10; ++round) {
    Pass(6.13);
    const size_t member = members_.current();
    server_.Freeze(member);
    Pass(6);
    server_.Up(member);
  }
  EXPECT_EQ(losses, 0);
  for (size_t i = 0; i < 3; ++i) server_.Freeze(i);
  Pass(4);
  EXPECT_EQ(losses, 1);
}

TEST_F(SickClusterTest, AnExceptionFailsOneReconcile) {
  using Done = ScriptedController::SyncDone;
  const ApiRequest read = GetObject(Namespaces(), "", "default");
  const auto run = [&](Action action, Done done) {
    RunPlan(client_, events_, {{std::move(action), {NewAccount()}}},
            [done = std::move(done)](const PlanResult& result) mutable { done(result, {}); });
  };
  EXPECT_THAT(v_.loop.metrics.Text(), HasSubstr("result=\"error\"} 0\n"));
  Done kept;
  const std::vector<std::function<void(Done)>> scripts = {
      [](Done) { throw 7; },
      [&](Done done) {
        kept = std::move(done);
        throw 7;
      },
      [&](Done done) {
        client_.Send(read, [done = std::move(done)](const ApiReply&) { throw 7; });
      },
      [&](Done done) {
        run({.request = read, .after = [](const ApiReply&) { throw 7; }}, std::move(done));
      },
      [&](Done done) {
        run({.request = read, .follow_up = [](const ApiReply&) -> Action { throw 7; }},
            std::move(done));
      },
      [&](Done done) {
        kept = std::move(done);
        client_.Send(
            read, [&](const ApiReply&) { client_.Send(read, [](const ApiReply&) { throw 7; }); });
      },
      [&](Done done) {
        kept({}, {});
        done({}, absl::InfiniteDuration());
      }};
  controller_.script = [&](Done done) { scripts.at(controller_.runs - 1)(std::move(done)); };
  Create(ConfigMaps(), "a");
  Pass(10);
  EXPECT_EQ(controller_.runs, 7);
  EXPECT_EQ(Sent("POST"), 0);
  for (const char* line : {"panics_total{controller=\"script\"} 6\n", "result=\"success\"} 1\n",
                           "active_workers{controller=\"script\"} 0\n",
                           "time_seconds_bucket{controller=\"script\",le=\"+Inf\"} 7\n"})
    EXPECT_THAT(v_.loop.metrics.Text(), HasSubstr(line));
}

TEST_F(SickClusterTest, AnExceptionInAHandlerOrAnIndexSkipsOneCall) {
  Informer& maps = informers_.Of(ConfigMaps());
  Create(ConfigMaps(), "a");
  Pass(1);
  maps.AddIndex("v", [](const Json& map) { return std::vector{map.at("v").get<std::string>()}; });
  Json seen;
  controller_.Read(maps,
                   ScriptedController::Each([&](const ObjectPtr& map) { seen = map->at("v"); }));
  Create(ConfigMaps(), "b");
  Merge(ConfigMaps(), "a", {{"v", "repaired"}});
  Pass(1);
  EXPECT_EQ(seen, "repaired");
  EXPECT_EQ(maps.ByIndex("v", "repaired").size(), 1);
  EXPECT_EQ(controller_.runs, 3);
}

TEST_F(SickClusterTest, AStepOfTheClockDoesNotMoveAnEviction) {
  Create(Nodes(), "n", R"({"spec":{"taints":[{"key":"k","effect":"NoExecute"}]},
      "status":{"conditions":[{"type":"Ready","status":"True"}]}})");
  Create(Pods(), "p",
         R"({"spec":{"nodeName":"n","tolerations":[{"key":"k","tolerationSeconds":20}]}})");
  StartControllers({"nodelifecycle"});
  for (const int hours : {1, -1}) {
    v_.loop.now = [this, hours] { return v_.executor.now() + absl::Hours(hours); };
    Pass(12);
    EXPECT_EQ(Deleting(Get(Pods(), "p")), hours < 0);
  }
}

TEST_F(SickClusterTest, AFinalizerStaysUntilTheCleanupSucceeds) {
  Plan cleanup{.requeue_after = absl::Seconds(1)};
  controller_.plan = [&](const std::string& key) {
    return WithFinalizer(
        ConfigMaps(), *informers_.Of(ConfigMaps()).Get(key), "x/mine", [] { return Plan(); },
        [&] { return cleanup; });
  };
  Create(ConfigMaps(), "a", R"({"metadata":{"finalizers":["x/other"]}})");
  Pass(1);
  Remove(ConfigMaps(), "a");
  Pass(2);
  cleanup = {.actions = {{NewAccount()}}, .independent = true};
  Reject("POST", "", 403);
  Pass(2);
  EXPECT_TRUE(HasFinalizer(Get(ConfigMaps(), "a"), "x/mine"));
  server_.intercept = nullptr;
  Pass(5);
  EXPECT_EQ(At(Get(ConfigMaps(), "a"), "metadata.finalizers"), Json::array({"x/other"}));
}

TEST(OwnedObjects, HaveOneControllerOfTheirNamespace) {
  const Json owner = {{"metadata", {{"name", "o"}, {"namespace", "n"}, {"uid", "1"}}}};
  const Json node = {{"metadata", {{"name", "o"}, {"uid", "2"}}}};
  Json object, elsewhere = {{"metadata", {{"namespace", "m"}}}};
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(SetControllerReference(Deployments(), owner, object));
  EXPECT_FALSE(SetControllerReference(Nodes(), node, object));
  EXPECT_EQ(Array(object, "metadata.ownerReferences").size(), 1);
  EXPECT_TRUE(IsControlledBy(object, owner));
  EXPECT_EQ(ControllerKey(Deployments(), object), "n/o");
  EXPECT_EQ(ControllerKey({"other", "v1", "deployments", "Deployment"}, object), "");
  EXPECT_FALSE(SetControllerReference(Deployments(), owner, elsewhere));
  EXPECT_TRUE(SetControllerReference(Nodes(), node, elsewhere));
  EXPECT_EQ(ControllerKey(Nodes(), elsewhere), "o");
}

}  // namespace
}  // namespace pintle::client::controllers
