#include "server/undo/apply/schedule_pass.h"

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

std::string_view NamespaceOfPlanned(const PlannedObject& planned) {
  return Str(planned.outline(), "metadata.namespace");
}

bool IsMissingPolicy(const PlannedObject& planned) {
  return planned.action == UndoAction::kCreate &&
         (planned.stage == UndoStage::kPolicy || planned.stage == UndoStage::kAdmission ||
          planned.stage == UndoStage::kLimit || planned.stage == UndoStage::kCustomPolicy);
}

// The other writes only complete the metadata of an object that exists, or delete one.
bool WritesContents(const PlannedObject& planned) {
  return planned.action == UndoAction::kCreate || planned.action == UndoAction::kOverwrite;
}

}  // namespace

void SchedulePass::Add(const PlannedObject& planned, const Progress& progress) {
  const std::string_view name_space = NamespaceOfPlanned(planned);
  has_advanced_ |= progress.has_advanced;
  has_open_work_ |= progress.may_succeed && !IsLate(planned);
  has_unrestored_ |= planned.stage != UndoStage::kDeletion && planned.action != UndoAction::kKeep;
  // The parameter of an admission policy matters to every namespace, wherever it is itself.
  if (progress.is_awaited)
    first_awaited_stage_.emplace(planned.stage == UndoStage::kParameter ? "" : name_space,
                                 planned.stage);
  if (IsMissingPolicy(planned) && progress.is_denied && progress.may_succeed)
    with_denied_policy_.insert(name_space);
  if (planned.stage == UndoStage::kData && planned.action == UndoAction::kCreate)
    missing_data_[name_space].push_back({&planned, progress.may_succeed});
  missing_guards_.Add(planned, plan_);
}

bool SchedulePass::ShouldDefer(const PlannedObject& planned) const {
  // A webhook without its backend rejects other writes, and a write may have unblocked an earlier
  // object. So it waits for a pass that has found nothing else to do.
  if (IsLate(planned) && planned.stage != UndoStage::kDeletion && has_advanced_) return true;
  if (is_last_) return false;
  if (IsLate(planned)) return has_open_work_;
  if (!WritesContents(planned)) return false;
  for (const std::string_view scope : {std::string_view(), NamespaceOfPlanned(planned)}) {
    const auto awaited = first_awaited_stage_.find(scope);
    if (awaited != first_awaited_stage_.end() && awaited->second < planned.stage) return true;
    // A policy may be denied for want of any other object, such as a binding. So those go on, and
    // only the workloads wait for its next attempt.
    if (planned.stage > UndoStage::kCustom && with_denied_policy_.contains(scope)) return true;
  }
  // An operator that does not find its Secret makes up a new one, and the old one could not return.
  const auto would_replace = [](const nlohmann::json& object, const MissingData& data) {
    return data.may_succeed && MayGenerate(object, data.planned->outline());
  };
  return FindMissingData(planned, would_replace) != nullptr;
}

absl::Status SchedulePass::CheckPrerequisites(const PlannedObject& planned) const {
  if (planned.action == UndoAction::kDelete && has_unrestored_)
    return absl::FailedPreconditionError("it is deleted only once the others have returned");
  if (!WritesContents(planned)) return absl::OkStatus();
  if (const PlannedObject* const guard = missing_guards_.Of(planned))
    return absl::FailedPreconditionError(
        StrCat("it waits for ", plan_.Label(guard->outline()), ", which guards it"));
  if (planned.action != UndoAction::kCreate) return absl::OkStatus();
  for (const PlannedObject* const container : plan_.ContainersOf(planned.outline())) {
    // One that the user may not read may well exist.
    if (container->action == UndoAction::kCreate && !container->is_unread)
      return absl::FailedPreconditionError("it waits for " + LabelOf(container->outline()));
  }
  const auto is_its_claim = [](const nlohmann::json& object, const MissingData& data) {
    return data.planned->expects_volume && IsClaimOf(object, data.planned->outline());
  };
  if (const PlannedObject* const claim = FindMissingData(planned, is_its_claim)) {
    return absl::FailedPreconditionError(StrCat("it waits for ", plan_.Label(claim->outline()),
                                                ", which it would replace with an empty one"));
  }
  return absl::OkStatus();
}

// Only the controllers of StatefulSets and of custom resources create data.
const PlannedObject* SchedulePass::FindMissingData(const PlannedObject& planned,
                                                   NeedsData needs) const {
  const auto missing = missing_data_.find(NamespaceOfPlanned(planned));
  if (missing == missing_data_.end() || planned.stage <= UndoStage::kOther ||
      (IsBuiltInObject(planned.outline()) && !IsKind(planned.outline(), "StatefulSet")))
    return nullptr;
  const nlohmann::json object = planned.past.Unpack();
  for (const MissingData& data : missing->second) {
    if (needs(object, data)) return data.planned;
  }
  return nullptr;
}

}  // namespace pintle::server::undo
