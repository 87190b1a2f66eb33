#include "server/undo/apply/partitioned_set.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/json_selectors.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// The controller forgets a current revision that is not yet in its cache.
constexpr absl::Duration kRevisionCacheDelay = absl::Milliseconds(500);

// As the controller does, which may not be running. A namespace's administrator has to wait for it.
absl::Status RecordHeldRevision(const PlannedObject& set, LiveApi& api) {
  nlohmann::json revision = ForCreation(set.held_revision.Unpack());
  const nlohmann::json owner = {{"apiVersion", "apps/v1"},
                                {"kind", "StatefulSet"},
                                {"name", At(set.live, "metadata.name")},
                                {"uid", At(set.live, "metadata.uid")},
                                {"controller", true}};
  revision["metadata"]["ownerReferences"].push_back(owner);
  PINTLE_RETURN_IF_ERROR(api.Create(revision, "").status());
  return api.PatchStatus(ReferenceTo(set.outline()),
                         {{"currentRevision", At(revision, "metadata.name")}});
}

absl::Status ReadSetAgain(PlannedObject& set, LiveApi& api) {
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json live, api.Get(ReferenceTo(set.outline())));
  if (At(live, "metadata.uid") != At(set.live, "metadata.uid"))
    return absl::AbortedError("it was deleted meanwhile");
  set.live = live;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<nlohmann::json> SpecBeforeRollout(const PlannedObject& set, LiveApi& api) {
  constexpr std::string_view kPartition = "updateStrategy.rollingUpdate.partition";
  nlohmann::json spec = At(set.Wanted(), "spec");
  spec["template"] = At(set.held_revision.Unpack(), "data.spec.template");
  spec["template"].erase("$patch");
  PINTLE_ASSIGN_OR_RETURN(const std::vector<nlohmann::json> pods,
                          api.List({"v1", "Pod", ReferenceTo(set.outline()).name_space, ""}));
  const bool adopts_pods = std::ranges::any_of(pods, [&](const nlohmann::json& pod) {
    return ControllerReferenceOf(pod).is_null() && !IsBeingDeleted(pod) &&
           MatchesLabelSelector(At(spec, "selector"), At(pod, "metadata.labels"));
  });
  // An upgraded pod must not start with the older template, nor be deleted if it has survived.
  if (adopts_pods) {
    Set(spec, kPartition, Int(spec, "replicas"));
  } else {
    spec["replicas"] = std::min(Int(spec, "replicas"), Int(spec, kPartition));
  }
  return spec;
}

absl::Status RepeatRollout(PlannedObject& set, LiveApi& api, Clock& clock) {
  PINTLE_RETURN_IF_ERROR(ReadSetAgain(set, api));
  if (Str(set.live, "status.currentRevision").empty() && !RecordHeldRevision(set, api).ok())
    return absl::UnavailableError("it has its older template until its controller has seen that");
  clock.Sleep(kRevisionCacheDelay);
  PINTLE_RETURN_IF_ERROR(ReadSetAgain(set, api));
  nlohmann::json object = set.live;
  object["spec"] = At(set.Wanted(), "spec");
  PINTLE_ASSIGN_OR_RETURN(set.live, api.Replace(object));
  set.held_revision = {};
  return absl::OkStatus();
}

}  // namespace pintle::server::undo
