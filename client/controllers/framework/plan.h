// Plan: what a controller has decided to do, as values, and the one place that carries it out.
//
// A controller's Reconcile is a pure function from a view of the world to a Plan; tests read the
// plan, RunPlan sends it. Actions run in order, or, in a parallel plan, several at a time with a
// slow start (1, 2, 4, … as successes come in). A plan keeps to one request while the client is
// busy, so that plans share it evenly. After a failure that is not tolerated nothing further is
// sent, unless the actions are `independent`. An exception in a callback is such a failure.
//
// An update gets the resourceVersion that the plan's earlier writes of the object returned only if
// each of them named a resourceVersion, and either was an update of the same path or wrote the
// other one of the object and its status and left the metadata as the update has it. Otherwise its
// body is stale, and it fails with a conflict. To update after a patch, build the update from the
// patch's response in `follow_up`.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "client/event_recorder.h"
#include "client/kube_client.h"

namespace pintle::client::controllers {

struct Action {
  ApiRequest request;
  std::vector<int> tolerated = {};  // HTTP codes that count as success
  std::optional<EventNote> on_success = {};
  std::optional<EventNote> on_failure = {};  // the server's message is appended
  // Called once: with the answer, or with code kNotSent when an earlier failure came first.
  std::function<void(const ApiReply&)> after = {};
  // What to do next because of this answer, also a failed one; the failure then counts as dealt
  // with.
  std::function<std::optional<Action>(const ApiReply&)> follow_up = {};

  static constexpr int kNotSent = -1;
};

struct Plan {
  std::vector<Action> actions;
  absl::Duration requeue_after = absl::InfiniteDuration();
  bool parallel = false;
  bool independent = false;  // the plan still fails with its first failure, after trying the rest

  void RequeueAfter(absl::Duration delay) {
    if (delay < requeue_after) requeue_after = delay;
  }
};

struct PlanResult {
  bool ok = true;
  bool quiet =
      false;  // the failure is a stale view (409) or a vanishing namespace: nothing to tell anyone
  std::string error;
  bool threw = false;
  // A create may have been applied although it failed. Controller then holds the key back.
  enum class UnknownCreate { kNone, kNamed, kUnnamed };
  UnknownCreate unknown_create = UnknownCreate::kNone;
};

void RunPlan(KubeClient& client, EventRecorder& events, Plan plan,
             absl::AnyInvocable<void(PlanResult)> done);

}  // namespace pintle::client::controllers
