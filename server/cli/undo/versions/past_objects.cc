#include "server/cli/undo/versions/past_objects.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/core/plan.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/undo/object_rules.h"
#include "server/cli/undo/versions/choices.h"

namespace pintle::server::cli {
namespace {

// An object stays stored in a version that is no longer served. Without a conversion webhook, the
// versions differ only in name.
void UseServedVersion(const nlohmann::json& definition, nlohmann::json& object) {
  if (Str(definition, "spec.conversion.strategy") == "Webhook") return;
  std::string chosen;
  for (const nlohmann::json& version : Array(definition, "spec.versions")) {
    if (!Bool(version, "served")) continue;
    const std::string name =
        std::string(Str(definition, "spec.group")).append("/").append(Str(version, "name"));
    if (name == Str(object, "apiVersion")) return;
    if (chosen.empty() || Bool(version, "storage")) chosen = name;
  }
  if (!chosen.empty()) object["apiVersion"] = chosen;
}

// A cluster is known by the UID of kube-system.
absl::Status CompareClusters(const Past& past, const ObjectKeys& keys, const ObjectDecoder& decoder,
                             LiveApi& api, UndoStart& start) {
  const absl::StatusOr<nlohmann::json> live = api.Get({"v1", "Namespace", "", "kube-system"});
  if (absl::IsPermissionDenied(live.status())) {
    start.doubt = "cannot tell whether the objects come from the cluster that is reached";
    return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(live.status());
  const std::string key = keys.KeyOf({kNamespaceResource, "", "kube-system"});
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, past.RevisionAt({}));
  PINTLE_ASSIGN_OR_RETURN(
      const archive::Values stored,
      start.moment
          ? past.ValuesAt(*start.moment, [&](std::string_view each) { return each == key; })
          : past.changes().ValuesOf(newest, {key}));
  const nlohmann::json then =
      stored.empty() ? nlohmann::json() : LifeVersion(stored.begin()->second, &decoder).object;
  if (At(then, "metadata.uid") == At(*live, "metadata.uid")) return absl::OkStatus();
  start.doubt = "the objects come from another cluster than the one that is reached";
  if (start.moment) start.has_later_changes = false;  // a copy takes the whole state
  return absl::OkStatus();
}

absl::Status CheckNamedCanReturn(const Life& life, const UndoRequest& request, LiveApi& api) {
  PINTLE_RETURN_IF_ERROR(life.first->problem);
  const nlohmann::json& object = life.first->object;
  if (const std::string reason = WhySkipped(object); !reason.empty()) {
    return Obstacle(StrCat(LabelOf(object), " is not restored: ", reason),
                    "To see its versions, run: " + request.History());
  }
  const std::string name(Str(object, "metadata.namespace"));
  if (name.empty()) return absl::OkStatus();
  const absl::StatusOr<nlohmann::json> live = api.Get({"v1", "Namespace", "", name});
  if (!live.ok() || (!live->is_null() && !IsBeingDeleted(*live))) return absl::OkStatus();
  return Obstacle(StrCat("the namespace ", name, " is deleted"),
                  "Create it first. To restore all of it instead, run: " +
                      request.Again({"object", "--namespace", "--only"}, "namespace/" + name));
}

class PastObjectsBuilder {
 public:
  PastObjectsBuilder(const UndoRequest& request, const UndoScope& scope, PastObjects& found)
      : request_(request), keys_(request.selection.keys), scope_(scope), found_(found) {}

  void AddRestored(const UndoChoice& choice) {
    const Life& life = *choice.life;
    const LifeVersion& version = *choice.version;
    const ObjectKey key = keys_.Parse(life.key).value_or(ObjectKey());
    if (!version.problem.ok()) {
      AddUnreadable(choice, key);
      return;
    }
    if (!version.lost_field.empty())
      Note(StrCat(life.key, " loses a field that is unknown here: ", version.lost_field));
    nlohmann::json& object = found_.objects.emplace_back(version.object);
    if (life.last != choice.version && life.last->problem.ok())
      found_.last_versions[std::string(Str(object, "metadata.uid"))] = life.last->object;
    if (life.deletion && IsKind(object, "PersistentVolumeClaim")) {
      found_.claim_commands[std::string(Str(object, "metadata.uid"))] =
          request_.Undo(StrCat(request_.WordsFor(life.key), " --at ", life.deletion->revision - 1));
    }
    AddNeeded(VolumeKeyOf(keys_, object), life, found_.volumes);
    const std::string crd = key.CrdName();
    AddNeeded(keys_.KeyOf({kCrdResource, "", crd}), life, found_.definitions);
    if (found_.definitions.contains(crd)) UseServedVersion(found_.definitions[crd], object);
  }

  void AddLeftAlone(const UndoChoice& choice) {
    if (choice.version->problem.ok()) {
      found_.left_alone.push_back({choice.version->object, choice.why_left});
    } else {
      Note(StrCat(inspect::Printable(choice.life->key), " is left alone: ", choice.why_left));
    }
  }

  // An error if a network policy is unreadable. Nothing returns then.
  const absl::Status& isolation() const { return isolation_; }

 private:
  void AddUnreadable(const UndoChoice& choice, const ObjectKey& key) {
    const absl::Status& problem = choice.version->problem;
    Note("left out: " + std::string(problem.message()));
    const bool is_overwritten = request_.overwrites && choice.version != choice.life->last;
    if (!choice.is_lost && !is_overwritten && scope_.start.has_later_changes) return;
    const std::string advice = base::AdviceOf(problem);
    if (++unreadable_ == 1) {
      found_.warnings.push_back(
          StrCat("the other objects return without what cannot be read, and an operator may "
                 "replace that with new contents. ",
                 advice));
    }
    const std::string remedy =
        StrCat(advice, advice.empty() ? "" : " ", "To do without it, add --exclude ",
               ShellWord(StrCat(Lower(key.Type()), "/", key.name)));
    found_.unreadable = Obstacle(StrCat(unreadable_, unreadable_ == 1 ? " object" : " objects",
                                        " cannot return: ", std::string(problem.message())),
                                 remedy);
    if (IsolatesPods(key.Type())) {
      isolation_ = Obstacle(
          StrCat(key.Type(), "/", key.name,
                 " cannot return, so pods would be exposed: ", std::string(problem.message())),
          remedy);
    }
  }

  void Note(std::string warning) {
    constexpr int kMaxNotes = 20;
    if (++notes_ <= kMaxNotes) found_.warnings.push_back(std::move(warning));
  }

  void AddNeeded(const std::string& key, const Life& by,
                 std::map<std::string, nlohmann::json>& needed) const {
    for (const Life& life : scope_.lives->Of(key)) {
      if (life.last->problem.ok() && (!by.creation || life.removed > by.creation->revision))
        needed.try_emplace(std::string(Str(life.last->object, "metadata.name")), life.last->object);
    }
  }

  const UndoRequest& request_;
  const ObjectKeys& keys_;
  const UndoScope& scope_;
  PastObjects& found_;
  absl::Status isolation_;
  int notes_ = 0;
  int unreadable_ = 0;
};

}  // namespace

absl::StatusOr<PastObjects> FindPastObjects(Past& past, const UndoRequest& request,
                                            const ObjectDecoder& decoder, LiveApi& api) {
  const Selection& selection = request.selection;
  // A namespace's administrator may list nothing elsewhere.
  const std::string name_space =
      selection.targets.empty() ? selection.name_space : request.target().ScopeNamespace();
  const auto live_revision = [&] {
    return api.Revision(name_space.empty() ? "default" : name_space);
  };
  PINTLE_ASSIGN_OR_RETURN(UndoStart start, FindUndoStart(past, request, &decoder, live_revision));
  PINTLE_RETURN_IF_ERROR(CompareClusters(past, selection.keys, decoder, api, start));
  PINTLE_ASSIGN_OR_RETURN(const UndoScope scope, ReadUndoScope(past, request, start, &decoder));
  PINTLE_ASSIGN_OR_RETURN(const UndoChoices choices, ChooseVersions(request, scope));
  PastObjects found{.heading = start.Heading(request),
                    .warnings = choices.warnings,
                    .selects_only_keys = choices.all.empty() && !scope.left_out.empty()};
  if (!scope.left_out.empty()) {
    found.warnings.push_back(StrCat(
        "plain keys such as ", inspect::Printable(*scope.left_out.begin()),
        " are left out. For those, run: ", request.Again({"--only", "--exclude"}, "--prefix ''")));
  }
  if (found.selects_only_keys) return found;
  PINTLE_RETURN_IF_ERROR(CheckDoubt(start.doubt, request, "--kubeconfig", found.warnings));
  if (!scope.named_key.empty())
    PINTLE_RETURN_IF_ERROR(
        CheckNamedCanReturn(scope.lives->Of(scope.named_key).front(), request, api));
  PastObjectsBuilder builder(request, scope, found);
  for (const UndoChoice& choice : choices.all) {
    if (choice.why_left.empty()) {
      builder.AddRestored(choice);
    } else {
      builder.AddLeftAlone(choice);
    }
  }
  PINTLE_RETURN_IF_ERROR(builder.isolation());
  return found;
}

}  // namespace pintle::server::cli
