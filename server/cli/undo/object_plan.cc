#include "server/cli/undo/object_plan.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/earlier_deletions.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

using ObjectAction = PlannedObject::Action;
using ObjectsByUid = std::map<std::string_view, const nlohmann::json*>;
using NamespaceAndName = std::pair<std::string_view, std::string_view>;

NamespaceAndName NamespaceAndNameOf(const nlohmann::json& object) {
  return {Str(object, "metadata.namespace"), Str(object, "metadata.name")};
}

// Its longest chain of owners among those that are restored.
int OwnerDepth(const nlohmann::json& object, const ObjectsByUid& all, int limit) {
  int depth = 0;
  for (const nlohmann::json& reference : Array(object, "metadata.ownerReferences")) {
    const auto owner = all.find(Str(reference, "uid"));
    if (owner != all.end() && limit > 0)
      depth = std::max(depth, 1 + OwnerDepth(*owner->second, all, limit - 1));
  }
  return depth;
}

std::string WhySkippedAmong(const nlohmann::json& object, const ObjectsByUid& all,
                            const std::set<NamespaceAndName>& services_with_selector) {
  if (std::string reason = WhySkipped(object); !reason.empty()) return reason;
  // Older controllers do not label these.
  if (IsKind(object, "Endpoints") && services_with_selector.contains(NamespaceAndNameOf(object)))
    return "created again by controllers";
  const nlohmann::json& owners = Array(object, "metadata.ownerReferences");
  const auto is_skipped = [&](const nlohmann::json& reference) {
    const auto owner = all.find(Str(reference, "uid"));
    return owner != all.end() && !WhySkipped(*owner->second).empty();
  };
  return !owners.empty() && std::ranges::all_of(owners, is_skipped) ? "their owners are skipped"
                                                                    : "";
}

class ObjectPlanner {
 public:
  ObjectPlanner(const PastObjects& past, LiveApi& api, bool overwrites)
      : past_(past), api_(api), overwrites_(overwrites) {}

  absl::StatusOr<ObjectPlan> Run() {
    ObjectsByUid all;
    std::set<NamespaceAndName> services;
    for (const nlohmann::json& object : past_.objects) {
      all[Str(object, "metadata.uid")] = &object;
      if (IsKind(object, "Service") && !At(object, "spec.selector").empty())
        services.insert(NamespaceAndNameOf(object));
    }
    for (const auto& [name, definition] : past_.definitions) {
      if (!all.contains(Str(definition, "metadata.uid")))
        PINTLE_RETURN_IF_ERROR(AddIfMissing(definition));
    }
    for (const nlohmann::json& object : past_.objects) {
      PlannedObject planned{.past = object, .note = WhySkippedAmong(object, all, services)};
      if (planned.note.empty()) {
        PINTLE_RETURN_IF_ERROR(Decide(planned));
      } else {
        planned.action = ObjectAction::kSkip;
      }
      plan_.objects.push_back(std::move(planned));
    }
    PINTLE_RETURN_IF_ERROR(CheckNoneAwaitsCollection());
    constexpr int kMaxDepth = 6;  // owners may form a cycle
    std::ranges::stable_sort(plan_.objects, {}, [&](const PlannedObject& each) {
      return std::pair(RankOf(each.past), OwnerDepth(each.past, all, kMaxDepth));
    });
    WarnOfEarlierDeletions();
    return std::move(plan_);
  }

 private:
  absl::Status AddIfMissing(const nlohmann::json& object) {
    PlannedObject planned{.past = object};
    const absl::Status decided = Decide(planned);
    // A namespace's administrator may not read it, and could not create it either.
    if (absl::IsPermissionDenied(decided)) return absl::OkStatus();
    if (planned.action == ObjectAction::kCreate || planned.action == ObjectAction::kFinish)
      plan_.objects.push_back(std::move(planned));
    return decided;
  }

  // The garbage collector works at its own pace, and would delete them after they were counted as
  // kept.
  absl::Status CheckNoneAwaitsCollection() const {
    std::set<std::string_view> gone;
    for (const PlannedObject& each : plan_.objects) {
      if (each.action != ObjectAction::kSkip &&
          At(each.live, "metadata.uid") != At(each.past, "metadata.uid"))
        gone.insert(Str(each.past, "metadata.uid"));
    }
    for (const PlannedObject& each : plan_.objects) {
      const nlohmann::json& owners = Array(each.live, "metadata.ownerReferences");
      const auto is_gone = [&](const nlohmann::json& owner) {
        return gone.contains(Str(owner, "uid"));
      };
      if (owners.empty() || !std::ranges::all_of(owners, is_gone)) continue;
      return base::WithAdvice(
          absl::FailedPreconditionError(LabelOf(each.live) +
                                        " has lost its owner, and is about to be deleted"),
          "Run the command again once it is gone, or remove its ownerReferences.");
    }
    return absl::OkStatus();
  }

  absl::Status Decide(PlannedObject& planned) {
    planned.wanted = ForCreation(planned.past);
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(ReferenceTo(planned.past)));
    if (planned.live.is_null()) {
      if (IsKind(planned.past, "Service") && Str(planned.past, "spec.type") == "LoadBalancer")
        planned.note = "its load balancer is a new one, perhaps with another address";
      return IsKind(planned.past, "PersistentVolumeClaim") ? PlanClaim(planned) : absl::OkStatus();
    }
    planned.action = ObjectAction::kKeep;
    if (!At(planned.past, "metadata.deletionTimestamp").is_null() &&
        At(planned.live, "metadata.uid") == At(planned.past, "metadata.uid")) {
      planned.note = "exists, and is still being deleted, as it was then";
      return absl::OkStatus();
    }
    if (!At(planned.live, "metadata.deletionTimestamp").is_null()) {
      return base::WithAdvice(
          absl::FailedPreconditionError(LabelOf(planned.live) + " is still being deleted"),
          "Run the command again once it is gone. If it stays, look at its finalizers.");
    }
    if (IsPendingUndoOf(planned.live, planned.past)) {
      planned.action = ObjectAction::kFinish;
      planned.note = "created by an earlier run";
    } else if (ForCreation(planned.live) == planned.wanted) {
      planned.note = "exists, unchanged";
    } else if (IsImmutable(planned.past)) {
      planned.note = "exists, and differs; this kind is never overwritten";
      if (const std::string_view volume = Str(planned.past, "spec.volumeName");
          !volume.empty() && volume != Str(planned.live, "spec.volumeName")) {
        plan_.warnings.push_back(LabelOf(planned.past)
                                     .append(" no longer uses the volume ")
                                     .append(volume)
                                     .append(". To get that back, stop its pods, delete the claim "
                                             "and run the command again."));
      }
    } else if (overwrites_ ||
               (IsUntouchedDefaultAccount(planned.live) &&
                At(planned.live, "metadata.uid") != At(planned.past, "metadata.uid"))) {
      planned.action = ObjectAction::kOverwrite;
    } else {
      planned.note = "exists, and differs; --overwrite replaces it";
    }
    return absl::OkStatus();
  }

  absl::Status PlanClaim(PlannedObject& claim) {
    const std::string name(Str(claim.past, "spec.volumeName"));
    if (name.empty()) return absl::OkStatus();
    const absl::StatusOr<nlohmann::json> found = api_.Get({"v1", "PersistentVolume", "", name});
    if (absl::IsPermissionDenied(found.status())) {
      claim.note =
          "pending, until an administrator removes spec.claimRef.uid of its volume " + name;
      plan_.warnings.push_back(
          absl::StrCat("cannot tell whether the volume of ", LabelOf(claim.past), " still exists"));
      return absl::OkStatus();
    }
    PINTLE_RETURN_IF_ERROR(found.status());
    const nlohmann::json& volume = *found;
    const auto earlier = past_.volumes.find(name);
    const auto is_retained = [](const nlohmann::json& each) {
      return Str(each, "spec.persistentVolumeReclaimPolicy") == "Retain";
    };
    if (volume.is_null() && earlier != past_.volumes.end() && is_retained(earlier->second)) {
      claim.note =
          absl::StrCat("with its volume ", name, ", if the storage behind that still exists");
      return AddIfMissing(earlier->second);
    }
    const nlohmann::json& holder = At(volume, "spec.claimRef");
    const bool is_for_claim =
        holder.is_null() || (At(holder, "name") == At(claim.past, "metadata.name") &&
                             At(holder, "namespace") == At(claim.past, "metadata.namespace"));
    const bool is_free = Str(holder, "uid").empty();
    if (!volume.is_null() && At(volume, "metadata.deletionTimestamp").is_null() && is_for_claim &&
        (is_free || is_retained(volume) || Str(volume, "status.phase") == "Failed")) {
      claim.note = "with its volume " + name;
      if (!is_free) claim.released_volume = volume;
      return absl::OkStatus();
    }
    const char* const why = volume.is_null() ? "was deleted"
                            : is_for_claim ? "is being deleted, as its reclaim policy is not Retain"
                                           : "belongs to another claim";
    // A claim that named its volume itself must not get somebody else's.
    const bool was_provisioned =
        earlier != past_.volumes.end() &&
        At(earlier->second, "metadata.annotations").contains("pv.kubernetes.io/provisioned-by");
    const bool is_pinned =
        !was_provisioned &&
        !At(claim.past, "metadata.annotations").contains("pv.kubernetes.io/bound-by-controller");
    if (!is_pinned) claim.wanted["spec"].erase("volumeName");
    claim.note = is_pinned ? "pending, until there is a volume " + name
                           : "without its data, for another volume";
    plan_.warnings.push_back(absl::StrCat("the data of ", LabelOf(claim.past),
                                          " cannot return: its volume ", name, " ", why));
    return absl::OkStatus();
  }

  // As after `helm uninstall`, or `kubectl delete -f` with the namespace last.
  void WarnOfEarlierDeletions() {
    std::vector<const PastObjects::Deleted*> missed;
    for (const PastObjects::Deleted& each : past_.deleted_before) {
      nlohmann::json object = each.object;
      object["metadata"].erase("deletionTimestamp");
      if (WhySkipped(object).empty()) missed.push_back(&each);
    }
    if (missed.empty()) return;
    plan_.warnings.push_back(EarlierDeletions::Warning(LabelOf(missed.front()->object),
                                                       missed.front()->revision, missed.size()));
  }

  const PastObjects& past_;
  LiveApi& api_;
  const bool overwrites_;
  ObjectPlan plan_;
};

}  // namespace

bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past) {
  const nlohmann::json& annotations = At(live, "metadata.annotations");
  return annotations.contains(kUndoPending) &&
         annotations[kUndoPending] == At(past, "metadata.uid");
}

std::string ObjectPlan::Table() const {
  constexpr std::array kActions = {"create", "finish", "overwrite", "keep", "skip"};
  TableRows rows = {{"ACTION", "OBJECT", "NOTE"}};
  std::map<std::pair<std::string, std::string>, int> skipped;
  for (const PlannedObject& each : objects) {
    if (each.action == ObjectAction::kSkip) {
      ++skipped[{std::string(Str(each.past, "kind")), each.note}];
    } else {
      rows.push_back({kActions[static_cast<size_t>(each.action)], LabelOf(each.past), each.note});
    }
  }
  for (const auto& [what, count] : skipped)
    rows.push_back({"skip", absl::StrCat(what.first, " (", count, ")"), what.second});
  return Aligned(rows);
}

absl::StatusOr<ObjectPlan> PlanObjects(const PastObjects& past, LiveApi& api, bool overwrites) {
  return ObjectPlanner(past, api, overwrites).Run();
}

}  // namespace pintle::server::cli
