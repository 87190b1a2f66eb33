#include "server/undo/history/helm_reversal.h"

#include <algorithm>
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

  absl::StatusOr<std::string> Command() const {
    PINTLE_ASSIGN_OR_RETURN(const int64_t deployed, RevisionDeployedBefore());
    PINTLE_ASSIGN_OR_RETURN(const bool adopts, AdoptsObjects(deployed > 0));
    if (adopts) return std::string();
    const std::string name = base::ShellWord(record_.release);
    const std::string name_space = " -n " + base::ShellWord(record_.name_space);
    if (deployed > 0) return StrCat("helm rollback ", name, " ", deployed, name_space);
    return StrCat("helm uninstall ", name, record_.revision > 1 ? " --keep-history" : "",
                  name_space);
  }

 private:
  // Null: it cannot be read.
  nlohmann::json ObjectOf(const kv::KeyValue& pair) const {
    absl::StatusOr<ObjectDecoder::Decoded> decoded = decoder_.Decode(pair.key, pair.value);
    return decoded.ok() ? std::move(decoded->object) : nlohmann::json();
  }
  std::string StatusOf(const kv::KeyValue& record) const {
    const nlohmann::json object = ObjectOf(record);
    return std::string(Str(object, "metadata.labels.status"));
  }

  // 0: the release was not installed. NOT_FOUND: the records do not tell.
  absl::StatusOr<int64_t> RevisionDeployedBefore() const {
    if (record_.revision == 1) return 0;
    const std::string& key = deployment_.record_key;
    const std::string stem = key.substr(0, key.rfind(".v") + 2);
    // The record just before nearly always decides, and a search for all others reads more files.
    PINTLE_ASSIGN_OR_RETURN(
        archive::Values records,
        source_.ValuesOf(deployment_.first - 1, {StrCat(stem, record_.revision - 1)}));
    if (!records.empty() && StatusOf(records.begin()->second) == "deployed")
      return record_.revision - 1;
    const auto has_stem = [&](std::string_view each) { return each.starts_with(stem); };
    PINTLE_ASSIGN_OR_RETURN(records, source_.ValuesAt(deployment_.first - 1, has_stem));
    std::map<int64_t, std::string, std::greater<>> statuses;
    for (const auto& [each, pair] : records) {
      const auto record = HelmRecord::Of(keys_.Parse(each).value_or(ObjectKey()));
      if (record && record->release == record_.release && record->revision < record_.revision)
        statuses[record->revision] = StatusOf(pair);
    }
    for (const auto& [revision, status] : statuses) {
      if (status == "deployed") return revision;
      if (status == "uninstalled") return 0;
    }
    // `helm install --replace` marks the last record as superseded before it adds its own.
    PINTLE_ASSIGN_OR_RETURN(records, source_.ValuesOf(deployment_.first, {key}));
    if (!records.empty() && StatusOf(records.begin()->second) == "pending-install") return 0;
    return absl::NotFoundError("no earlier revision was deployed");
  }

  // Whether an object that existed has become part of the release, as with --take-ownership.
  absl::StatusOr<bool> AdoptsObjects(bool was_installed) const {
    const std::string release = record_.QualifiedRelease();
    const auto is_object = [this](std::string_view key) {
      const std::optional<ObjectKey> object = keys_.Parse(key);
      return object && !IsNoiseByKey(*object) && !HelmRecord::Of(*object);
    };
    archive::KeySet edited;
    const auto note = [&](const archive::Change& change) {
      if (!change.id.tombstone && change.pair.create_revision < deployment_.first &&
          !edited.contains(change.pair.key) &&
          ReleaseOfObject(ObjectOf(archive::CopyOf(change.pair))) == release)
        edited.emplace(change.pair.key);
      return absl::OkStatus();
    };
    PINTLE_RETURN_IF_ERROR(
        source_.ReadChanges({is_object, deployment_.first, deployment_.last}, note).status());
    if (!was_installed) return !edited.empty();
    PINTLE_ASSIGN_OR_RETURN(const archive::Values before,
                            source_.ValuesOf(deployment_.first, edited));
    return std::ranges::any_of(before, [&](const auto& each) {
      return ReleaseOfObject(ObjectOf(each.second)) != release;
    });
  }

  const HelmDeployment& deployment_;
  const HelmRecord record_;
  const archive::ChangeSource& source_;
  const ObjectKeys& keys_;
  const ObjectDecoder& decoder_;
};

}  // namespace

std::string HelmCommandToReverse(const HelmDeployment& deployment,
                                 const archive::ChangeSource& source, const ObjectKeys& keys,
                                 const ObjectDecoder& decoder) {
  const auto record = HelmRecord::Of(keys.Parse(deployment.record_key).value_or(ObjectKey()));
  PINTLE_CHECK(record.has_value(), "a deployment begins with a record");
  return HelmReversal(deployment, *record, source, keys, decoder).Command().value_or("");
}

}  // namespace pintle::server::undo
