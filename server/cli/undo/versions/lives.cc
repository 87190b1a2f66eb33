#include "server/cli/undo/versions/lives.h"

#include <algorithm>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/past/author_roles.h"
#include "server/cli/undo/object_plan.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

std::string_view AnnotationIn(const nlohmann::json& object, const char* name) {
  const nlohmann::json& all = At(object, "metadata.annotations");
  return all.contains(name) ? Str(all[name], "") : "";
}

bool IsHelmRecord(const nlohmann::json& object) {
  return Str(object, "metadata.labels.owner") == "helm" &&
         Str(object, "metadata.name").starts_with("sh.helm.release.");
}

bool IsCreatedAutomatically(const nlohmann::json& object) {
  return IsUntouchedDefaultAccount(object) || !AnnotationIn(object, kUndoPending).empty() ||
         std::ranges::any_of(
             Array(object, "metadata.managedFields"),
             [](const nlohmann::json& each) { return Str(each, "manager") == kUndoManager; });
}

void AddEditToLife(Life::Write write, std::shared_ptr<const LifeVersion> version, Life& life) {
  for (const nlohmann::json& owner : Array(life.last->object, "metadata.ownerReferences")) {
    if (!HasOwnerWithUid(version->object, Str(owner, "uid")))
      life.former_owners.push_back({owner, write.revision});
  }
  if (version->IsBoundUnlike(*life.last)) {
    life.edits.clear();
    life.last = std::move(version);
    return;
  }
  // The version before is then a step of an unfinished command. Helm would wait for that for ever.
  const bool is_bookkeeping =
      IsHelmRecord(version->object) || !AnnotationIn(life.last->object, kUndoPending).empty();
  const bool continues = !life.edits.empty() && life.edits.back().author == write.author &&
                         life.edits.back().mark == write.mark &&
                         life.edits.back().is_automatic == write.is_automatic;
  if (!continues && !is_bookkeeping && !version->HasContentOf(*life.last))
    life.edits.push_back({std::move(write), life.last});
  life.last = std::move(version);
}

// A volume can be saved while it is being deleted.
void TakeReclaimPolicy(const LifeVersion& version, Life& life) {
  constexpr std::string_view kPolicy = "spec.persistentVolumeReclaimPolicy";
  if (!life.last->problem.ok() || At(life.last->object, kPolicy) == At(version.object, kPolicy))
    return;
  auto changed = std::make_shared<LifeVersion>(*life.last);
  Set(changed->object, kPolicy, At(version.object, kPolicy));
  life.last = std::move(changed);
}

}  // namespace

LifeVersion::LifeVersion(const kv::KeyValue& pair, const ObjectDecoder* decoder)
    : lease(pair.lease) {
  if (decoder != nullptr) {
    absl::StatusOr<ObjectDecoder::Decoded> decoded = decoder->Decode(pair.key, pair.value);
    problem = decoded.status();
    if (decoded.ok()) {
      object = std::move(decoded->object);
      lost_field = decoded->lost_field;
    }
  }
  if (object.is_null()) value = pair.value;
}

bool LifeVersion::HasContentOf(const LifeVersion& other) const {
  if (object.is_null() || other.object.is_null()) return value == other.value;
  return ForCreation(object) == ForCreation(other.object);
}

bool LifeVersion::IsBoundUnlike(const LifeVersion& earlier) const {
  const auto has_gained = [&](const char* kind, std::string_view field) {
    return IsKind(object, kind) && !Str(object, field).empty() &&
           Str(earlier.object, field).empty();
  };
  return has_gained("PersistentVolumeClaim", "spec.volumeName") ||
         has_gained("PersistentVolume", "spec.claimRef.uid") || has_gained("Pod", "spec.nodeName");
}

bool LifeVersion::IsBeingDeleted() const {
  return cli::IsBeingDeleted(object) ||
         (IsHelmRecord(object) && Str(object, "metadata.labels.status").starts_with("uninstall"));
}

bool LifeVersion::IsSkipped() const { return !object.is_null() && !WhySkipped(object).empty(); }

const Life& Lives::Begin(const kv::KeyValue& pair) {
  std::vector<Life>& lives = by_key_[pair.key];
  if (lives.empty()) {
    const auto version = std::make_shared<const LifeVersion>(pair, decoder_);
    lives.push_back({pair.key, version, version});
  }
  return lives.front();
}

absl::Status Lives::Follow(archive::KeySet keys) {
  std::erase_if(keys, [&](const std::string& key) { return !followed_.insert(key).second; });
  if (keys.empty() || after_ >= through_) return absl::OkStatus();
  archive::KeySet missing = keys;
  std::erase_if(missing, [&](const std::string& key) { return by_key_.contains(key); });
  if (after_ > 0 && !missing.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const archive::Values values, source_.ValuesOf(after_, missing));
    for (const auto& [key, pair] : values) Begin(pair);
  }
  const auto is_wanted = [&](std::string_view key) { return keys.contains(key); };
  const auto add = [&](const archive::Change& change) {
    Add(change);
    return absl::OkStatus();
  };
  PINTLE_ASSIGN_OR_RETURN(extent_, source_.ReadChanges({is_wanted, after_, through_}, add));
  return absl::OkStatus();
}

const std::vector<Life>& Lives::Of(std::string_view key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? none_ : found->second;
}

void Lives::Add(const archive::Change& change) {
  const std::string key(change.pair.key);
  Life::Write write{change.id.revision.main, change.time, std::string(change.author)};
  if (const auto mark = marks_.find({key, write.revision}); mark != marks_.end())
    write.mark = mark->second;
  if (write.mark == WriteMark::kUnknownAuthor) write.author.clear();
  write.is_automatic = write.mark == WriteMark::kConsequence || IsComponentUser(write.author);
  Life* const life =
      Of(key).empty() || Of(key).back().removed != INT64_MAX ? nullptr : &by_key_[key].back();
  // After a gap, only the next creation may tell of a deletion.
  const bool ends = life != nullptr && (change.id.tombstone ||
                                        change.pair.create_revision >
                                            (life->creation ? life->creation->revision : after_));
  if (ends) {
    if (!life->deletion) life->deletion = write;
    life->removed = write.revision;
  }
  if (change.id.tombstone) return;
  auto version = std::make_shared<const LifeVersion>(archive::CopyOf(change.pair), decoder_);
  if (life == nullptr || ends) {
    write.is_automatic |= IsCreatedAutomatically(version->object);
    by_key_[key].push_back({key, version, version, std::move(write)});
  } else if (version->IsBeingDeleted()) {
    if (!life->deletion) life->deletion = std::move(write);
    if (IsKind(version->object, "PersistentVolume")) TakeReclaimPolicy(*version, *life);
  } else {
    if (life->deletion)  // of a Helm release whose record was kept
      life->edits.push_back({*life->deletion, life->last});
    life->deletion.reset();
    AddEditToLife(std::move(write), std::move(version), *life);
  }
}

std::string LabelOfLife(const Life& life) {
  return life.last->object.is_null() ? inspect::Printable(life.key) : LabelOf(life.last->object);
}

bool GrantsAccess(const Life& life) {
  return ApiGroupOf(life.last->object) == "rbac.authorization.k8s.io";
}

std::string HelmReleaseOf(const nlohmann::json& object) {
  if (IsHelmRecord(object))
    return StrCat(Str(object, "metadata.namespace"), "/", Str(object, "metadata.labels.name"));
  const std::string_view name = AnnotationIn(object, "meta.helm.sh/release-name");
  return name.empty() ? ""
                      : StrCat(AnnotationIn(object, "meta.helm.sh/release-namespace"), "/", name);
}

}  // namespace pintle::server::cli
