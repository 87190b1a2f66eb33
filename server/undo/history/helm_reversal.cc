#include "server/undo/history/helm_reversal.h"

#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/history/object_facts.h"

namespace pintle::server::undo {
namespace {

class HelmReversal {
 public:
  HelmReversal(const HelmDeployment& deployment, HelmRecord record,
               const archive::ChangeSource& source, const ObjectKeys& keys,
               const ObjectDecoder& decoder)
      : deployment_(deployment),
        record_(std::move(record)),
        source_(source),
        keys_(keys),
        decoder_(decoder) {}

  absl::StatusOr<HelmAdvice> Advice() const {
    const std::string name = base::ShellWord(record_.release);
    const std::string name_space = " -n " + base::ShellWord(record_.name_space);
    PINTLE_ASSIGN_OR_RETURN(const std::optional<Deployed> deployed, DeployedBefore());
    if (deployed) {
      PINTLE_ASSIGN_OR_RETURN(const bool adopts, AdoptsObjects(*deployed));
      if (!adopts && deployed->revision > 0)
        return HelmAdvice{StrCat("helm rollback ", name, " ", deployed->revision, name_space)};
      if (!adopts) {
        return HelmAdvice{StrCat("helm uninstall ", name,
                                 record_.revision > 1 ? " --keep-history" : "", name_space)};
      }
    }
    PINTLE_ASSIGN_OR_RETURN(const bool writes_elsewhere, WritesOutsideNamespace());
    return HelmAdvice{.undo_flags = StrCat(writes_elsewhere ? "" : name_space,
                                           " --overwrite --delete-created --dry-run")};
  }

 private:
  struct Deployed {
    int64_t revision = 0;    // Helm's; 0: the release was not installed
    int64_t last_write = 0;  // of its record
  };

  // Null: it cannot be read.
  nlohmann::json ObjectOf(const kv::KeyValue& pair) const {
    absl::StatusOr<ObjectDecoder::Decoded> decoded = decoder_.Decode(pair.key, pair.value);
    return decoded.ok() ? std::move(decoded->object) : nlohmann::json();
  }
  std::string StatusOf(const kv::KeyValue& record) const {
    const nlohmann::json object = ObjectOf(record);
    return std::string(Str(object, "metadata.labels.status"));
  }

  // It decodes only a value that may have the annotation, because it is asked about every write.
  bool IsOfRelease(std::string_view key, std::string_view value) const {
    if (!value.starts_with("k8s:enc:") && value.find(kHelmReleaseName) == std::string_view::npos)
      return false;
    return ReleaseOfObject(ObjectOf({.key = std::string(key), .value = std::string(value)})) ==
           record_.QualifiedRelease();
  }
  bool MayBeDeployed(std::string_view key) const {
    const std::optional<ObjectKey> object = keys_.Parse(key);
    return object && !IsNoiseByKey(*object) && !HelmRecord::Of(*object);
  }

  // nullopt: the records do not tell.
  absl::StatusOr<std::optional<Deployed>> DeployedBefore() const {
    if (record_.revision == 1) return Deployed();
    const std::string& key = deployment_.record_key;
    const std::string stem = key.substr(0, key.rfind(".v") + 2);
    // The record just before nearly always decides, and a search for all others reads more files.
    PINTLE_ASSIGN_OR_RETURN(
        archive::Values records,
        source_.ValuesOf(deployment_.first - 1, {StrCat(stem, record_.revision - 1)}));
    if (!records.empty() && StatusOf(records.begin()->second) == "deployed")
      return Deployed{record_.revision - 1, records.begin()->second.mod_revision};
    PINTLE_ASSIGN_OR_RETURN(records, source_.ValuesOf(deployment_.first, {key}));
    const bool installs =
        !records.empty() && StatusOf(records.begin()->second) == "pending-install";
    const auto has_stem = [&](std::string_view each) { return each.starts_with(stem); };
    PINTLE_ASSIGN_OR_RETURN(records, source_.ValuesAt(deployment_.first - 1, has_stem));
    std::map<int64_t, const kv::KeyValue*, std::greater<>> earlier;
    for (const auto& [each, pair] : records) {
      const auto record = HelmRecord::Of(keys_.Parse(each).value_or(ObjectKey()));
      if (record && record->release == record_.release && record->revision < record_.revision)
        earlier[record->revision] = &pair;
    }
    for (const auto& [revision, pair] : earlier) {
      const std::string status = StatusOf(*pair);
      if (status == "deployed") return Deployed{revision, pair->mod_revision};
      // An uninstall marks only the last record, so an older one may still say "deployed". The next
      // install changes that mark to "superseded" before it adds its own record.
      if (status == "uninstalled" || (installs && status == "superseded")) return Deployed();
    }
    return installs ? std::optional(Deployed()) : std::nullopt;
  }

  // Whether an object that existed has become part of the release since `deployed`. A person may
  // annotate it before Helm runs, and Helm would also delete what a later revision has adopted, so
  // the deployment's own writes are not enough.
  absl::StatusOr<bool> AdoptsObjects(const Deployed& deployed) const {
    const auto is_object = [this](std::string_view key) { return MayBeDeployed(key); };
    const int64_t after = deployed.revision > 0 ? deployed.last_write : deployment_.first - 1;
    if (deployed.revision == 0) {
      PINTLE_ASSIGN_OR_RETURN(const archive::Values existing, source_.ValuesAt(after, is_object));
      for (const auto& [key, pair] : existing) {
        if (IsOfRelease(key, pair.value)) return true;
      }
    }
    archive::KeySet edited;
    const auto note = [&](const archive::Change& change) {
      if (change.pair.version > 1 && !edited.contains(change.pair.key) &&
          IsOfRelease(change.pair.key, change.pair.value))
        edited.emplace(change.pair.key);
      return absl::OkStatus();
    };
    PINTLE_RETURN_IF_ERROR(source_.ReadChanges({is_object, after}, note).status());
    if (edited.empty()) return false;
    bool adopts = false;
    const auto compare = [&](const archive::Change& change, const kv::KeyValue* before) {
      adopts = adopts || (before != nullptr && !IsOfRelease(before->key, before->value) &&
                          IsOfRelease(change.pair.key, change.pair.value));
      return absl::OkStatus();
    };
    const auto is_edited = [&](std::string_view key) { return edited.contains(key); };
    PINTLE_RETURN_IF_ERROR(ReadEdits({is_edited, after}, compare));
    return adopts;
  }

  absl::StatusOr<bool> WritesOutsideNamespace() const {
    const auto is_outside = [this](std::string_view key) {
      return MayBeDeployed(key) &&
             keys_.Parse(key).value_or(ObjectKey()).name_space != record_.name_space;
    };
    bool has_found = false;
    const auto note = [&](const archive::Change& change, const kv::KeyValue* before) {
      has_found = has_found || IsOfRelease(change.pair.key, change.pair.value) ||
                  (before != nullptr && IsOfRelease(before->key, before->value));
      return absl::OkStatus();
    };
    PINTLE_RETURN_IF_ERROR(ReadEdits({is_outside, deployment_.first - 1, deployment_.last}, note));
    return has_found;
  }

  // It fails if it cannot read the earlier values.
  absl::Status ReadEdits(const archive::ChangeQuery& query,
                         const archive::ChangeSource::VisitEdit& visit) const {
    const auto always = [](const archive::Change&) { return true; };
    PINTLE_ASSIGN_OR_RETURN(const archive::Extent extent, source_.ReadEdits(query, always, visit));
    return extent.earlier;
  }

  const HelmDeployment& deployment_;
  const HelmRecord record_;
  const archive::ChangeSource& source_;
  const ObjectKeys& keys_;
  const ObjectDecoder& decoder_;
};

}  // namespace

absl::StatusOr<HelmAdvice> AdviceToReverse(const HelmDeployment& deployment,
                                           const archive::ChangeSource& source,
                                           const ObjectKeys& keys, const ObjectDecoder& decoder) {
  const auto record = HelmRecord::Of(keys.Parse(deployment.record_key).value_or(ObjectKey()));
  PINTLE_CHECK(record.has_value(), "a deployment begins with a record");
  return HelmReversal(deployment, *record, source, keys, decoder).Advice();
}

}  // namespace pintle::server::undo
