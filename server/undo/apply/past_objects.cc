#include "server/undo/apply/past_objects.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "base/advice.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/apply/helm_warnings.h"
#include "server/undo/plan/object_rules.h"
#include "server/undo/plan/planner.h"
#include "server/undo/plan/unknown_authors.h"

namespace pintle::server::undo {
namespace {

// An object stays stored in a version that is no longer served. Without a conversion webhook, the
// versions differ only in name.
std::string ServedVersionOf(const nlohmann::json& definition, std::string_view stored) {
  std::string chosen;
  for (const nlohmann::json& version : Array(definition, "spec.versions")) {
    if (!Bool(version, "served")) continue;
    const std::string name = StrCat(Str(definition, "spec.group"), "/", Str(version, "name"));
    if (name == stored) return name;
    if (chosen.empty() || Bool(version, "storage")) chosen = name;
  }
  return chosen.empty() || Str(definition, "spec.conversion.strategy") == "Webhook"
             ? std::string(stored)
             : chosen;
}

// A cluster is known by the UID of kube-system.
absl::Status CompareClusters(const Past& past, const ObjectKeys& keys, const ObjectDecoder& decoder,
                             LiveApi& api, Selector& selector) {
  const absl::StatusOr<nlohmann::json> live = api.Get({"v1", "Namespace", "", "kube-system"});
  if (absl::IsPermissionDenied(live.status())) {
    selector.doubt = "cannot tell whether the objects come from the cluster that is reached";
    return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(live.status());
  const std::string key = keys.KeyOf({kNamespaceResource, "", "kube-system"});
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, past.RevisionAt({}));
  const auto is_live = [&](const archive::Values& stored) {
    const nlohmann::json then = stored.empty()
                                    ? nlohmann::json()
                                    : LifeVersion::Of(stored.begin()->second, &decoder)->outline();
    return At(then, "metadata.uid") == At(*live, "metadata.uid");
  };
  const auto is_key = [&](std::string_view each) { return each == key; };
  PINTLE_ASSIGN_OR_RETURN(const archive::Values stored,
                          selector.moment ? past.ValuesAt(*selector.moment, is_key)
                                          : past.changes().ValuesOf(newest, {key}));
  if (is_live(stored)) return absl::OkStatus();
  // After `etcdctl del --prefix /registry/`, the API server creates kube-system again. The past has
  // recorded that, so it is still this cluster's.
  if (selector.moment &&
      is_live(past.changes().ValuesOf(newest, {key}).value_or(archive::Values())))
    return absl::OkStatus();
  selector.doubt = "the objects come from another cluster than the one that is reached";
  if (selector.moment) selector.has_later_changes = false;  // a copy takes the whole state
  return absl::OkStatus();
}

// Helm also deletes the old records of a release that lives on.
absl::StatusOr<nlohmann::json> ReadLiveOf(const LifeVersion& version, LiveApi& api) {
  const ObjectReference reference = ReferenceTo(version.outline());
  absl::StatusOr<nlohmann::json> live = api.Get(reference);
  if (version.helm_status.empty() || !live.ok() || !live->is_null()) return live;
  const std::string name = version.release.substr(version.release.find('/') + 1);
  PINTLE_ASSIGN_OR_RETURN(const auto records,
                          api.ListByLabels(reference, "owner=helm,name=" + name));
  return records.empty() ? nlohmann::json() : records.back();
}

absl::Status CheckNamedCanReturn(const Life& life, const UndoRequest& request, LiveApi& api) {
  PINTLE_RETURN_IF_ERROR(life.first->problem);
  const nlohmann::json object = life.first->object.Unpack();
  if (const std::string reason = WhySkipped(object); !reason.empty()) {
    return base::Obstacle(StrCat(LabelOf(object), " is not restored: ", reason),
                          "To see its versions, run: " + request.HistoryCommand());
  }
  const std::string name(Str(object, "metadata.namespace"));
  if (name.empty()) return absl::OkStatus();
  const absl::StatusOr<nlohmann::json> live = api.Get({"v1", "Namespace", "", name});
  if (!live.ok() || (!live->is_null() && !IsBeingDeleted(*live))) return absl::OkStatus();
  return base::Obstacle(
      StrCat("the namespace ", name, " is deleted"),
      "Create it first. To restore all of it instead, run: " +
          request.Again({"object", "--namespace", "--only"}, "namespace/" + name));
}

void NoteStorageOfVolumes(const UndoScope& scope, ObjectPlan& plan) {
  const bool has_gaps = scope.misses_changes || scope.selector.is_behind;
  for (const auto& [key, lives] : scope.lives->by_key()) {
    const nlohmann::json& object = lives.back().last->outline();
    if (IsKind(object, "PersistentVolume"))
      plan.storage[std::string(Str(object, "metadata.name"))] = StorageOf(lives.back(), has_gaps);
  }
}

class PastObjectsBuilder {
 public:
  PastObjectsBuilder(const UndoScope& scope, bool records_authors, ObjectPlan& plan)
      : keys_(plan.request.selection.keys),
        scope_(scope),
        records_authors_(records_authors),
        plan_(plan) {}

  absl::Status Add(const UndoChoice& choice) {
    const Life& life = *choice.life;
    const LifeVersion& version = *choice.version;
    const ObjectKey key = keys_.Parse(life.key).value_or(ObjectKey());
    if (!version.problem.ok()) return AddUnreadable(choice, key);
    PlannedObject planned{
        UndoRow::Of(choice), version.object,
        life.last->object,   choice.basis == nullptr ? PackedObject() : choice.basis->object,
        life.definition,     choice.may_create};
    if (const Life& latest = scope_.lives->Of(life.key).back(); IsMadeByUndo(latest))
      planned.restored_uid = Str(latest.last->outline(), "metadata.uid");
    planned.is_skipped = version.is_skipped;
    planned.is_author_recorded = records_authors_ && !life.last->is_foreign;
    if (planned.should_exist()) {
      if (!version.lost_field.empty())
        Note(StrCat(life.key, " loses a field that is unknown here: ", version.lost_field));
      AddNeeded(VolumeKeyOf(keys_, version.object), life, plan_.volumes);
      AddNeeded(keys_.KeyOf({kCrdResource, "", key.CrdName()}), life, plan_.definitions);
    }
    if (const auto crd = plan_.definitions.find(key.CrdName()); crd != plan_.definitions.end()) {
      const auto [served, is_new] =
          served_.try_emplace(StrCat(crd->first, " ", Str(version.outline(), "apiVersion")));
      if (is_new)
        served->second =
            ServedVersionOf(crd->second.Unpack(), Str(version.outline(), "apiVersion"));
      for (PackedObject* each : {&planned.past, &planned.basis}) {
        if (each->is_null() || Str(each->outline(), "apiVersion") == served->second) continue;
        nlohmann::json object = each->Unpack();
        object["apiVersion"] = served->second;
        *each = PackedObject(object);
      }
    }
    plan_.Add(std::move(planned));
    return absl::OkStatus();
  }

 private:
  absl::Status AddUnreadable(const UndoChoice& choice, const ObjectKey& key) {
    const std::string problem(choice.version->problem.message());
    const bool is_left = !choice.why_left.empty();
    Note(is_left
             ? StrCat(activity::Printable(choice.life->key), " is left alone: ", choice.why_left)
             : "left out: " + problem);
    const bool is_written = choice.is_lost || choice.is_unwanted ||
                            (plan_.request.overwrites && choice.basis != nullptr);
    if (is_left || (!is_written && scope_.selector.has_later_changes)) return absl::OkStatus();
    const std::string advice = base::AdviceOf(choice.version->problem);
    if (++unreadable_ == 1) {
      plan_.warnings.push_back(
          "the other objects return without what cannot be read, and an operator may "
          "replace that with new contents. " +
          advice);
    }
    const std::string remedy =
        StrCat(advice, advice.empty() ? "" : " ", "To do without it, add --exclude ",
               base::ShellWord(StrCat(Lower(key.Type()), "/", key.name)));
    plan_.unreadable = base::Obstacle(
        StrCat(unreadable_, unreadable_ == 1 ? " object" : " objects", " cannot return: ", problem),
        remedy);
    if (!IsGuard(key.Type()) || choice.is_unwanted) return absl::OkStatus();
    return base::Obstacle(StrCat(key.Type(), "/", key.name,
                                 " cannot return, so what it guards would be exposed: ", problem),
                          remedy);
  }

  void Note(std::string warning) {
    constexpr int kMaxNotes = 20;
    if (++notes_ <= kMaxNotes) plan_.warnings.push_back(std::move(warning));
  }

  void AddNeeded(const std::string& key, const Life& by,
                 std::map<std::string, PackedObject>& needed) const {
    for (const Life& life : scope_.lives->Of(key)) {
      if (life.last->problem.ok() && (!by.creation || life.removed > by.creation->revision))
        needed.try_emplace(std::string(Str(life.last->outline(), "metadata.name")),
                           life.last->object);
    }
  }

  const ObjectKeys& keys_;
  const UndoScope& scope_;
  const bool records_authors_;
  ObjectPlan& plan_;
  std::map<std::string, std::string> served_;  // by CRD and stored version
  int notes_ = 0;
  int unreadable_ = 0;
};

}  // namespace

absl::StatusOr<bool> AddPastObjects(Past& past, const ObjectDecoder& decoder, LiveApi& api,
                                    ObjectPlan& plan) {
  const UndoRequest& request = plan.request;
  const ChangeSelection& selection = request.selection;
  // A namespace's administrator may list nothing elsewhere.
  const std::string name_space =
      selection.targets.empty() ? selection.name_space : request.target().ScopeNamespace();
  const auto live_revision = [&] {
    return api.Revision(name_space.empty() ? "default" : name_space);
  };
  const auto read_live = [&](const LifeVersion& version) { return ReadLiveOf(version, api); };
  PINTLE_ASSIGN_OR_RETURN(Selector selector, FindSelector(past, request, &decoder, live_revision));
  PINTLE_RETURN_IF_ERROR(CompareClusters(past, selection.keys, decoder, api, selector));
  PINTLE_ASSIGN_OR_RETURN(const UndoScope scope,
                          ReadUndoScope(past, request, selector, &decoder, read_live));
  plan.warnings = scope.warnings;
  if (scope.unknown_authors > 0)
    plan.warnings.push_back(UnknownAuthorsWarning(request, scope.unknown_authors));
  UndoPlanner planner(request);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<UndoChoice> choices, planner.Plan(scope));
  PINTLE_RETURN_IF_ERROR(planner.CheckMatched(plan.warnings));
  plan.heading = selector.Heading(request);
  plan.misses_changes = scope.misses_changes || !scope.left_out.empty();
  if (!scope.left_out.empty()) {
    plan.warnings.push_back(StrCat(
        "plain keys such as ", activity::Printable(*scope.left_out.begin()),
        " are left out. For those, run: ", request.Again({"--only", "--exclude"}, "--prefix ''")));
    if (choices.empty()) return false;
  }
  PINTLE_RETURN_IF_ERROR(CheckDoubt(selector.doubt, request, "--kubeconfig", plan.warnings));
  if (!scope.named_key.empty())
    PINTLE_RETURN_IF_ERROR(
        CheckNamedCanReturn(scope.lives->Of(scope.named_key).front(), request, api));
  NoteStorageOfVolumes(scope, plan);
  PINTLE_RETURN_IF_ERROR(WarnOfHelmDeployments(past, decoder, selector, choices, plan));
  PastObjectsBuilder builder(
      scope, past.is_archive() && selection.keys.is_default() && selector.doubt.empty(), plan);
  for (const UndoChoice& choice : choices) {
    PINTLE_RETURN_IF_ERROR(builder.Add(choice));
    plan.misses_changes |= !choice.version->problem.ok() && !choice.life->edits.empty();
  }
  return true;
}

}  // namespace pintle::server::undo
