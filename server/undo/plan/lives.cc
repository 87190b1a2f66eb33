#include "server/undo/plan/lives.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/plan/object_rules.h"
#include "server/undo/plan/volume_storage.h"

namespace pintle::server::undo {
namespace {

void DescribeContents(nlohmann::json object, LifeVersion& version) {
  const nlohmann::json& annotations = At(object, "metadata.annotations");
  const auto annotation = [&](const char* name) {
    return annotations.contains(name) ? Str(annotations[name], "") : "";
  };
  if (Str(object, "metadata.labels.owner") == "helm" &&
      Str(object, "metadata.name").starts_with("sh.helm.release.")) {
    version.release =
        StrCat(Str(object, "metadata.namespace"), "/", Str(object, "metadata.labels.name"));
    version.helm_status = Str(object, "metadata.labels.status");
  } else {
    version.release = ReleaseOfObject(object);
  }
  version.is_being_deleted = IsBeingDeleted(object) || version.helm_status.starts_with("uninstall");
  version.is_skipped = !WhySkipped(object).empty();
  version.is_bound = IsBound(object);
  version.is_automatic = IsUntouchedDefaultAccount(object) || !annotation(kUndoPending).empty();
  version.grants_access = GrantsAccess(object);
  // These are most of a cluster's deletions, and the plan only counts them.
  const bool is_counted = IsKind(object, "Pod") && !ControllerReferenceOf(object).is_null();
  version.object = is_counted ? PackedObject(OutlineOf(object)) : PackedObject(object);
  std::string content;
  nlohmann::json::to_msgpack(ForCreation(std::move(object)), content);
  version.content = base::Hash64(content, 0);
}

}  // namespace

VersionPtr LifeVersion::Of(const kv::KeyValue& pair, const ObjectDecoder* decoder) {
  LifeVersion version{.create_revision = pair.create_revision,
                      .mod_revision = pair.mod_revision,
                      .lease = pair.lease};
  if (decoder == nullptr) return version.With({{"value", pair.value}});
  absl::StatusOr<ObjectDecoder::Decoded> decoded = decoder->Decode(pair.key, pair.value);
  if (decoded.ok()) {
    version.lost_field = decoded->lost_field;
    version.is_foreign = decoded->is_foreign;
    DescribeContents(std::move(decoded->object), version);
    return std::make_shared<const LifeVersion>(std::move(version));
  }
  version.problem = decoded.status();
  version.is_foreign = decoder->MayBeFromKubeApiserver(pair.key, pair.value);
  version.content = base::Hash64(pair.value, 0);
  return std::make_shared<const LifeVersion>(std::move(version));
}

VersionPtr LifeVersion::With(const nlohmann::json& contents) const {
  auto version = std::make_shared<LifeVersion>(*this);
  DescribeContents(contents, *version);
  return version;
}

std::string Life::Write::Text(std::string_view what) const {
  return StrCat(what, " by ", author.Text().empty() ? "an unknown author" : author.Text(),
                " in revision ", revision);
}

const Life& Lives::Begin(const kv::KeyValue& pair) {
  std::vector<Life>& lives = by_key_[pair.key];
  if (lives.empty()) {
    const VersionPtr version = LifeVersion::Of(pair, decoder_);
    lives.push_back({pair.key, version, version});
  }
  return lives.front();
}

absl::Status Lives::Follow(archive::KeySet keys) {
  const int64_t after = selector_.after;
  std::erase_if(keys, [&](const std::string& key) { return !followed_.insert(key).second; });
  if (keys.empty() || after >= through_) return absl::OkStatus();
  archive::KeySet missing = keys;
  std::erase_if(missing, [&](const std::string& key) { return by_key_.contains(key); });
  if (after > 0 && !missing.empty()) {
    PINTLE_ASSIGN_OR_RETURN(archive::Values values, source_.ValuesOf(after, missing));
    while (!values.empty()) Begin(values.extract(values.begin()).mapped());
  }
  const auto is_wanted = [&](std::string_view key) { return keys.contains(key); };
  const auto add = [&](const archive::Change& change) {
    Add(change);
    return absl::OkStatus();
  };
  PINTLE_ASSIGN_OR_RETURN(extent_, source_.ReadChanges({is_wanted, after, through_}, add));
  return absl::OkStatus();
}

void Lives::Observe(const std::string& key, const nlohmann::json& live, const Life::Write& write) {
  Life& life = by_key_.at(key).front();
  PINTLE_CHECK(!selector_.has_later_changes, "recorded changes are never replaced by a guess");
  const VersionPtr version = live.is_null() ? nullptr : life.last->With(live);
  if (version == nullptr || version->is_being_deleted) {
    life.deletion = write;
    if (!life.last->helm_status.empty()) life.uninstalled = INT64_MAX;
  } else if (version->grants_access) {
    AddEdit(write, version, life);
  }
}

const std::vector<Life>& Lives::Of(std::string_view key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? none_ : found->second;
}

// `version`: the one that the change has written, or deleted.
Life::Write Lives::WriteOf(const archive::Change& change, const LifeVersion& version) const {
  Life::Write write{change.id.revision.main, ChangeAuthor(change.author)};
  const bool has_other_prefix = decoder_ != nullptr && !selector_.selection.keys.is_default();
  const bool is_bulk = change.id.tombstone &&
                       (change.id.revision.sub > 0 || bulk_deletions_.contains(write.revision));
  if ((has_other_prefix || version.is_foreign) && !is_bulk)
    write.author.NoteForeignObject(has_other_prefix);
  write.is_selected = selector_.Selects(write.revision, write.author);
  return write;
}

void Lives::Add(const archive::Change& change) {
  const std::string key(change.pair.key);
  Life* const life =
      Of(key).empty() || Of(key).back().removed != INT64_MAX ? nullptr : &by_key_[key].back();
  if (life == nullptr && change.id.tombstone) return;
  const VersionPtr version =
      change.id.tombstone ? nullptr : LifeVersion::Of(archive::CopyOf(change.pair), decoder_);
  Life::Write write = WriteOf(change, version == nullptr ? *life->last : *version);
  Life::Write deletion = write;
  if (selector_.deleter) deletion.is_selected = !selector_.selection.targets.front().is_single();

  if (life != nullptr && life->uninstalled == INT64_MAX) life->uninstalled = write.revision;
  // After a gap, only the next creation may tell of a deletion.
  const bool ends = life != nullptr && (version == nullptr ||
                                        change.pair.create_revision > life->first->create_revision);
  if (ends) {
    if (!life->deletion) life->deletion = deletion;
    life->removed = write.revision;
    if (!life->finalized && IsKind(life->last->outline(), "PersistentVolume"))
      life->finalized = write;
  }
  if (version == nullptr) return;
  if (life == nullptr || ends) {
    Life& born = by_key_[key].emplace_back(Life{key, version, version});
    // A window from before the beginning also gets the versions that the past begins with.
    const bool is_dated = selector_.after > 0 || change.is_time_known || life != nullptr;
    if (is_dated && change.pair.create_revision > selector_.after) born.creation = write;
  } else if (version->is_being_deleted) {
    if (!life->deletion) life->deletion = deletion;
    if (version->helm_status == "uninstalling") life->uninstalled = INT64_MAX;
    if (IsKind(version->outline(), "PersistentVolume") && life->last->problem.ok()) {
      // A volume can be saved while it is being deleted.
      nlohmann::json volume = life->last->object.Unpack();
      const nlohmann::json terminating = version->object.Unpack();
      Set(volume, kReclaimPolicy, At(terminating, kReclaimPolicy));
      if (!life->finalized) {
        life->final_phase = Str(terminating, "status.phase");
        if (!HasProvisionersFinalizer(terminating)) life->finalized = write;
      }
      life->last = life->last->With(volume);
    }
  } else {
    life->deletion.reset();  // of a Helm release whose record was kept
    AddEdit(std::move(write), version, *life);
  }
}

void Lives::AddEdit(Life::Write write, VersionPtr version, Life& life) {
  const VersionPtr before = std::exchange(life.last, version);
  for (const nlohmann::json& owner : Array(before->outline(), "metadata.ownerReferences")) {
    if (!HasOwnerWithUid(version->outline(), Str(owner, "uid")))
      life.former_owners.push_back({owner, write.revision});
  }
  // To take its volume, claim or node away would lose data, or be rejected.
  if (version->is_bound && !before->is_bound) return life.edits.clear();
  // The version before is a step of an unfinished command. Helm would wait for that for ever.
  if (before->helm_status.starts_with("pending") || version->content == before->content) return;
  const AuthorRole role = write.author.role();
  // A controller reverses its edits of its own objects once their cause is reversed.
  const bool is_reaction = role != AuthorRole::kPerson && !selector_.moment &&
                           !selector_.selection.names_authors() &&
                           !ControllerReferenceOf(before->outline()).is_null();
  if (write.is_selected && !is_reaction) {
    if (life.edits.empty() || life.other_edit > life.edits.back().revision)
      life.edits.push_back({write.revision, before, nullptr});
    life.edits.back().after = std::move(version);
    life.definition = DefinitionOf(life.key, write.revision);
    return;
  }
  life.other_edit = write.revision;
  if (!life.edits.empty() && before->problem.ok() && version->problem.ok()) {
    const FieldNotes fields =
        FieldsOfEdit({ForCreation(before->object.Unpack()), ForCreation(version->object.Unpack()),
                      life.definition.Unpack()},
                     write.Text("changed later"));
    for (Life::Edit& edit : life.edits) edit.changed_later.insert(fields.begin(), fields.end());
  }
  if (role != AuthorRole::kComponent && !is_reaction) life.persons_edit = std::move(write);
}

// Without it, each list counts as one field.
const PackedObject& Lives::DefinitionOf(const std::string& key, int64_t revision) {
  const ObjectKeys& keys = selector_.selection.keys;
  const std::string name = keys.Parse(key).value_or(ObjectKey()).CrdName();
  const auto [entry, is_new] = definitions_.try_emplace(name);
  if (!is_new || name.empty() || decoder_ == nullptr) return entry->second;
  for (const auto& [crd, pair] : source_.ValuesOf(revision, {keys.KeyOf({kCrdResource, "", name})})
                                     .value_or(archive::Values()))
    entry->second = LifeVersion::Of(pair, decoder_)->object;
  return entry->second;
}

}  // namespace pintle::server::undo
