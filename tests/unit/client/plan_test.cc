// Several writes of one object in one plan.
#include "client/controllers/framework/plan.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class PlanTest : public ClusterFixture {
 protected:
  enum class Step {
    kGet,
    kPatch,
    kPatchStatus,
    kGuardedPatch,
    kGuardedPatchStatus,
    kGuardedFinalizerPatch,
    kUpdate,
    kUpdateStatus
  };
  using enum Step;

  // Each step is built from `cached`, and changes something.
  static ApiRequest RequestOf(Step step, const Json& cached, int number) {
    const std::string name(Name(cached));
    if (step == kGet) return GetObject(Deployments(), "default", name);
    const bool is_status =
        step == kPatchStatus || step == kGuardedPatchStatus || step == kUpdateStatus;
    const bool is_update = step == kUpdate || step == kUpdateStatus;
    const char* subresource = is_status ? "status" : "";
    Json body = is_update ? cached : Json::object();
    Set(body, is_status ? "status.replicas" : "spec.replicas", number);
    if (is_update) return UpdateSubresource(Deployments(), std::move(body), subresource);
    if (step == kGuardedFinalizerPatch)
      Set(body, "metadata.finalizers", Json::array({"example.com/cleanup"}));
    if (step == kGuardedPatch || step == kGuardedPatchStatus || step == kGuardedFinalizerPatch)
      Set(body, "metadata.resourceVersion", At(cached, "metadata.resourceVersion"));
    return PatchObject(Deployments(), "default", name, PatchType::kMerge, std::move(body),
                       subresource);
  }

  // Another client writes before step `interrupted`, if there is one. True: the plan succeeded.
  bool Succeeds(const std::vector<Step>& steps, std::optional<size_t> interrupted) {
    const std::string name = "d" + std::to_string(++objects_);
    const Json cached = Create(Deployments(), name);
    const auto interrupt = [this, name] {
      Merge(Deployments(), name, {{"spec", {{"paused", true}}}});
    };
    Plan plan;
    for (size_t i = 0; i < steps.size(); ++i) {
      plan.actions.push_back({.request = RequestOf(steps[i], cached, static_cast<int>(i) + 2)});
      if (interrupted == i + 1) plan.actions.back().after = [=](const ApiReply&) { interrupt(); };
    }
    if (interrupted == 0) interrupt();
    std::optional<PlanResult> result;
    RunPlan(client_, events_, std::move(plan), [&](PlanResult done) { result = std::move(done); });
    Pass(1);
    EXPECT_TRUE(result && (result->ok || result->quiet));
    EXPECT_EQ(Bool(Get(Deployments(), name), "spec.paused"), interrupted.has_value());
    return result && result->ok;
  }

 private:
  EndpointSet members_{1};
  KubeClient client_{v_.loop, server_, members_, {}};
  EventRecorder events_{v_.loop, client_, "test"};
  int objects_ = 0;
};

TEST_F(PlanTest, AnUpdateConflictsWithAnotherClientsWriteInEveryOrder) {
  const auto all = {kGet,    kPatch,       kPatchStatus, kGuardedPatch, kGuardedPatchStatus,
                    kUpdate, kUpdateStatus};
  for (const Step first : all) {
    for (const Step second : all) {
      for (const Step last : {kUpdate, kUpdateStatus}) {
        for (size_t interrupted = 0; interrupted < 3; ++interrupted) {
          SCOPED_TRACE(::testing::PrintToString(std::vector{first, second, last}));
          ASSERT_FALSE(Succeeds({first, second, last}, interrupted)) << interrupted;
        }
      }
    }
  }
}

TEST_F(PlanTest, AnUpdateDoesNotUndoThePlansOwnPatch) {
  EXPECT_FALSE(Succeeds({kPatch, kUpdate}, std::nullopt));
  EXPECT_FALSE(Succeeds({kGuardedPatch, kUpdate}, std::nullopt));
  EXPECT_FALSE(Succeeds({kGuardedPatchStatus, kUpdateStatus}, std::nullopt));
  EXPECT_FALSE(Succeeds({kGuardedFinalizerPatch, kUpdateStatus}, std::nullopt));
  EXPECT_FALSE(Succeeds({kGuardedPatch, kUpdateStatus, kUpdate}, std::nullopt));
}

TEST_F(PlanTest, UpdatesFollowThePlansOwnConditionalWrites) {
  EXPECT_TRUE(Succeeds({kUpdate, kUpdate, kUpdateStatus}, std::nullopt));
  EXPECT_TRUE(Succeeds({kUpdateStatus, kGet, kUpdate, kPatch}, std::nullopt));
  EXPECT_TRUE(Succeeds({kGuardedPatch, kUpdateStatus}, std::nullopt));
  EXPECT_TRUE(Succeeds({kGuardedPatchStatus, kUpdate}, std::nullopt));
}

}  // namespace
}  // namespace pintle::client::controllers
