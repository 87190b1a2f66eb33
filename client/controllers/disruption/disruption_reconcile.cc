#include "client/controllers/disruption/disruption_reconcile.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/controllers/deployment/rolling_update.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

struct Expectation {
  int64_t pods = 0;
  int64_t healthy = 0;
  std::string problem;  // then neither is known
};

// What a percentage is of: the sizes that the pods' controllers are to have.
Expectation SumOfScales(const DisruptionView& view) {
  Expectation sum;
  std::set<std::string> counted;
  for (const ObjectPtr& pod : view.pods) {
    const Json& reference = ControllerRef(*pod);
    if (reference.is_null()) continue;
    const std::optional<PodController> controller = view.find_controller(reference);
    if (!controller) {
      sum.problem = absl::StrCat("found no controllers for pod \"", std::string(Name(*pod)), "\"");
      return sum;
    }
    if (counted.insert(controller->uid).second) sum.pods += controller->replicas;
  }
  return sum;
}

Expectation Expected(const DisruptionView& view) {
  const Json& most_missing = At(*view.budget, "spec.maxUnavailable");
  const Json& least = At(*view.budget, "spec.minAvailable");
  if (most_missing.is_null() && !least.is_string()) {
    if (!least.is_number_integer()) return {};
    return {static_cast<int64_t>(view.pods.size()), least.get<int64_t>(), ""};
  }
  Expectation expected = SumOfScales(view);
  if (most_missing.is_null()) {
    expected.healthy = ResolveIntOrPercent(least, expected.pods, /*round_up=*/true);
  } else {
    const int64_t missing = ResolveIntOrPercent(most_missing, expected.pods, /*round_up=*/true);
    expected.healthy = std::max<int64_t>(0, expected.pods - missing);
  }
  return expected;
}

// Granted evictions whose pods are still to go.
Json Disrupted(const DisruptionView& view, absl::Duration& look_again) {
  Json still = Json::object();
  const Json& granted = At(*view.budget, "status.disruptedPods");
  for (const ObjectPtr& pod : view.pods) {
    const std::string name(Name(*pod));
    if (Deleting(*pod) || !granted.is_object() || !granted.contains(name)) continue;
    const Json& since = granted[name];
    const auto* text = since.get_ptr<const std::string*>();
    const std::optional<absl::Time> when = text == nullptr ? std::nullopt : ParseTime(*text);
    if (!when || *when + kDisruptionTimeout < view.now) continue;
    look_again = std::min(look_again, *when + kDisruptionTimeout - view.now + absl::Seconds(1));
    still[name] = since;
  }
  return still;
}

void SetAllowedCondition(const Json& before, Json& status, const std::string& problem,
                         absl::Time now) {
  const bool allowed = Int(status, "disruptionsAllowed") > 0;
  const char* value = allowed ? "True" : "False";
  const Json& old = FindCondition(At(before, "conditions"), "DisruptionAllowed");
  const bool same = Str(old, "status") == value;
  Json condition{
      {"type", "DisruptionAllowed"},
      {"status", value},
      {"reason", !problem.empty() ? "SyncFailed"
                 : allowed        ? "SufficientPods"
                                  : "InsufficientPods"},
      {"message", problem},
      {"observedGeneration", Int(status, "observedGeneration")},
      {"lastTransitionTime", same ? std::string(Str(old, "lastTransitionTime")) : Rfc3339(now)}};
  Json conditions = Json::array();
  for (const Json& each : Array(before, "conditions")) {
    if (Str(each, "type") != "DisruptionAllowed") conditions.push_back(each);
  }
  conditions.push_back(std::move(condition));
  status["conditions"] = std::move(conditions);
}

}  // namespace

DisruptionResult DisruptionStatus(const DisruptionView& view) {
  DisruptionResult result;
  const Json& before = At(*view.budget, "status");
  const Expectation expected = Expected(view);
  if (!expected.problem.empty()) {
    // Nothing may go while it is not known what must stay.
    result.status = before.is_object() ? before : Json::object();
    result.status["disruptionsAllowed"] = 0;
    SetAllowedCondition(before, result.status, expected.problem, view.now);
    return result;
  }
  Json disrupted = Disrupted(view, result.look_again);
  const int64_t healthy =
      std::count_if(view.pods.begin(), view.pods.end(), [&](const ObjectPtr& pod) {
        return !Deleting(*pod) && IsReady(*pod) && !disrupted.contains(std::string(Name(*pod)));
      });
  // A budget without pods allows nothing: its first ones are safe before anybody has counted them.
  const int64_t allowed = expected.pods > 0 ? std::max<int64_t>(0, healthy - expected.healthy) : 0;
  result.status = {{"currentHealthy", healthy},
                   {"desiredHealthy", expected.healthy},
                   {"expectedPods", expected.pods},
                   {"disruptionsAllowed", allowed},
                   {"observedGeneration", Int(*view.budget, "metadata.generation")}};
  if (!disrupted.empty()) result.status["disruptedPods"] = std::move(disrupted);
  SetAllowedCondition(before, result.status, "", view.now);
  return result;
}

}  // namespace pintle::client::controllers
