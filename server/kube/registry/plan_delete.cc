#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kOrphan = "orphan";
constexpr std::string_view kForeground = "foregroundDeletion";
// Go's longest duration. A timestamp with a year of five digits would break every client's list.
constexpr int64_t kMaxGraceSeconds = INT64_MAX / 1'000'000'000;

struct DeleteInput {
  const PlanContext& context;
  const DeleteOptions& options;
};

bool IsNamespace(const Resource& resource) {
  return resource.group.empty() && resource.plural == "namespaces";
}

// Worded with the kind, unlike a conflict of writing.
StatusError PreconditionFailed(const Resource& resource, std::string_view name,
                               std::string_view why) {
  StatusError error = Conflict(resource, name, why);
  error.message = StrCat("Operation cannot be fulfilled on ", resource.kind,
                         resource.group.empty() ? "" : StrCat(".", resource.group), " ",
                         Quoted(name), ": ", why);
  error.details["kind"] = resource.kind;
  return error;
}

// What the garbage collector will be asked to do is written down as a finalizer.
void ApplyPropagation(const DeleteInput& input, Json& object) {
  if (!input.context.info.resource->has_dependents) return;
  Json finalizers = Json::array();
  const Json& before = At(object, {"metadata", "finalizers"});
  for (const Json& each : before) {
    if (each != kOrphan && each != kForeground) finalizers.push_back(each);
  }
  Propagation propagation = input.options.propagation;
  if (propagation == Propagation::kUnspecified) {
    const bool is_chosen = finalizers.size() < before.size();
    if (is_chosen || !input.context.info.resource->orphans_dependents) return;
    propagation = Propagation::kOrphan;
  }
  if (propagation == Propagation::kOrphan) finalizers.push_back(kOrphan);
  if (propagation == Propagation::kForeground) finalizers.push_back(kForeground);
  if (finalizers.size() == before.size() &&
      (before.empty() ||
       std::find(before.begin(), before.end(), finalizers.back()) != before.end()))
    return;  // the same ones, which keep their order
  if (finalizers.empty()) {
    object["metadata"].erase("finalizers");
  } else {
    object["metadata"]["finalizers"] = std::move(finalizers);
  }
}

// Only an explicit 0 removes a pod without waiting for its kubelet.
int64_t BoundedGrace(int64_t seconds) {
  return seconds < 0 ? 1 : std::min(seconds, kMaxGraceSeconds);
}

// Seconds that the object's own keeper has to finish it; 0: it may go at once.
int64_t GraceOf(const DeleteInput& input, const Json& object) {
  if (!input.context.info.resource->graceful_deletion) return 0;
  const std::string phase = StringAt(object, {"status", "phase"});
  if (StringAt(object, {"spec", "nodeName"}).empty() || phase == "Succeeded" || phase == "Failed")
    return 0;
  const int64_t own = IntAt(object, {"spec", "terminationGracePeriodSeconds"});
  return BoundedGrace(input.options.grace_period_seconds.value_or(own));
}

// First deletion: sets the deletion fields. True when it may be removed at once.
bool BeginDeletion(const DeleteInput& input, Json& object) {
  const int64_t grace = GraceOf(input, object);
  const bool is_crd = IsDefinitionKind(*input.context.info.resource);
  if (!is_crd) ApplyPropagation(input, object);
  if (IsNamespace(*input.context.info.resource)) object["status"]["phase"] = "Terminating";
  if (is_crd) BeginDefinitionDeletion(object, input.context.now);
  MarkDeleted(object, input.context.now + absl::Seconds(grace), grace);
  // These two have strategies of their own, which know of no grace.
  if (IsNamespace(*input.context.info.resource) || is_crd)
    object["metadata"].erase("deletionGracePeriodSeconds");
  const int64_t generation = IntAt(object, {"metadata", "generation"});
  if (generation > 0 && !is_crd) object["metadata"]["generation"] = generation + 1;
  return NothingHoldsIt(object);
}

// Deletion is under way already. While somebody has time to finish it, only a shorter one counts;
// else the cascade may still be chosen anew.
bool ContinueDeletion(const DeleteInput& input, Json& object) {
  const Resource& resource = *input.context.info.resource;
  if (IsNamespace(resource) && !At(object, {"spec", "finalizers"}).empty()) return false;
  const absl::Time now = input.context.now;
  const int64_t left = resource.graceful_deletion ? BoundedGrace(GracePeriod(object)) : 0;
  const int64_t grace =
      std::min(left, BoundedGrace(input.options.grace_period_seconds.value_or(left)));
  if (left > 0 && grace == left) return false;
  const absl::Time until =
      TimeOf(At(object, {"metadata", "deletionTimestamp"})).value_or(now + absl::Seconds(left)) -
      absl::Seconds(left - grace);
  if (left == 0) {
    MarkDeleted(object, std::min(until, now), 0);
  } else if (until < now) {
    MarkDeleted(object, now, std::min<int64_t>(grace, 1));
  } else {
    MarkDeleted(object, until, grace);
  }
  ApplyPropagation(input, object);
  return NothingHoldsIt(object);
}

}  // namespace

Result<Done> CheckPreconditions(const WriteAttempt& attempt, const DeleteOptions& options) {
  const RequestInfo& info = attempt.context.info;
  const Stored& stored = *attempt.stored;
  const std::string uid = Uid(stored.object);
  if (options.uid_precondition && options.uid_precondition != uid)
    return PreconditionFailed(*info.resource, info.name,
                              StrCat("the UID in the precondition (", *options.uid_precondition,
                                     ") does not match the UID in record (", uid,
                                     "). The object might have been deleted and then recreated"));
  const std::string version = StrCat(stored.mod_revision);
  if (options.resource_version_precondition && options.resource_version_precondition != version)
    return PreconditionFailed(
        *info.resource, info.name,
        StrCat("the ResourceVersion in the precondition (", *options.resource_version_precondition,
               ") does not match the ResourceVersion in record (", version,
               "). The object might have been modified"));
  return Done{};
}

void PlanDeletion(WriteAttempt& attempt, const DeleteOptions& options) {
  const RequestInfo& info = attempt.context.info;
  const DeleteInput input{attempt.context, options};
  const Json& old = attempt.stored->object;
  Json& object = attempt.plan.object = old;
  const bool gone =
      IsBeingDeleted(object) ? ContinueDeletion(input, object) : BeginDeletion(input, object);
  if (!gone) {
    if (object != old) attempt.effect = WriteAttempt::Effect::kPut;
    return;
  }
  attempt.effect = WriteAttempt::Effect::kRemove;
  if (!info.resource->answers_deleted) {
    object = SuccessStatus(DetailsOf(*info.resource, info.name, Uid(old)), 0);
    attempt.plan.sets_resource_version = false;
  } else if (!info.resource->graceful_deletion) {
    object = old;
  }
}

}  // namespace pintle::server::kube
