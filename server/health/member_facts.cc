#include "server/health/member_facts.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "server/health/archive_json.h"

namespace pintle::server::health {
namespace {

using nlohmann::json;

json DetailsJson(const Details& details) {
  json object = {{"standing", absl::Base64Escape(EncodeStanding(details.standing))},
                 {"settings", details.settings},
                 {"ignoredKeys", details.ignored_keys},
                 {"forcesNewCluster", details.forces_new_cluster},
                 {"rotationStep", details.rotation_step},
                 {"rotationID", details.rotation_id},
                 {"downgradeTarget", details.downgrade_target},
                 {"repairing", details.is_repairing},
                 {"unreadableRecords", details.damage.unreadable_records},
                 {"unknownKeys", details.damage.has_unknown_keys},
                 {"corrupt", details.damage.is_corrupt},
                 {"applyWaits", details.damage.apply_waits},
                 {"wantsArchive", details.wants_archive},
                 {"restoredRevision", details.restored.revision},
                 {"restoredHash", details.restored.hash},
                 {"featureLevel", details.feature_level},
                 {"supportedLevel", details.supported_level},
                 {"upgradeWaitSeconds", absl::ToInt64Seconds(details.upgrade_wait)},
                 {"authRevision", details.auth_revision},
                 {"uptimeSeconds", absl::ToInt64Seconds(details.uptime)},
                 {"dataAgeSeconds", absl::ToInt64Seconds(details.data_age)},
                 {"checkIntervalSeconds", absl::ToInt64Seconds(details.check_interval)},
                 {"backupMaxAgeSeconds", absl::ToInt64Seconds(details.backup_max_age)},
                 {"measured", details.is_measured},
                 {"unreadable", details.unreadable}};
  if (details.meeting)
    object["meeting"] = {{"text", details.meeting->text},
                         {"advice", details.meeting->advice},
                         {"stopped", details.stopped_member}};
  if (details.progress) object["log"] = ProgressJson(*details.progress);
  object["links"] = LinksJson(details);
  if (details.encryption) object["encryption"] = *details.encryption;
  if (details.check_age) object["checkAgeSeconds"] = absl::ToInt64Seconds(*details.check_age);
  if (details.backup_age) object["backupAgeSeconds"] = absl::ToInt64Seconds(*details.backup_age);
  if (details.archive) object["archive"] = ArchiveJson(*details.archive);
  if (details.archive_age) object["archiveAgeSeconds"] = absl::ToInt64Seconds(*details.archive_age);
  if (details.free_bytes) object["freeBytes"] = *details.free_bytes;
  return object;
}

template <typename Value>
void ReadField(const json& object, const char* name, Value& value) {
  if (object.contains(name)) object.at(name).get_to(value);
}

void ReadField(const json& object, const char* name, absl::Duration& value) {
  value = absl::Seconds(object.value(name, int64_t{0}));
}

template <typename Value>
void ReadField(const json& object, const char* name, std::optional<Value>& value) {
  if (object.contains(name)) ReadField(object, name, value.emplace());
}

replica::WriteProgress ParseProgress(const json& object) {
  const auto number = [&](const char* name) { return object.value(name, uint64_t{0}); };
  const auto wait = [&](const char* name) {
    return absl::Milliseconds(object.value(name, int64_t{0}));
  };
  return {.last = {number("lastTerm"), number("lastIndex")},
          .committed = {number("committedTerm"), number("committedIndex")},
          .synced_index = number("syncedIndex"),
          .sync_wait = wait("pendingSyncMilliseconds"),
          .commit_wait = wait("pendingCommitMilliseconds"),
          .store_wait = wait("pendingStoreWriteMilliseconds")};
}

Details ParseDetails(const json& object) {
  Details details;
  if (std::string bytes; absl::Base64Unescape(object.value("standing", ""), &bytes))
    DecodeStanding(bytes, details.standing);
  if (object.contains("meeting")) {
    const json& meeting = object.at("meeting");
    details.meeting =
        Warning(kinds::kTimelinesMet, meeting.value("text", ""), meeting.value("advice", ""));
    ReadField(meeting, "stopped", details.stopped_member);
  }
  if (object.contains("log")) details.progress = ParseProgress(object.at("log"));
  for (const json& link : object.value("links", json::array())) {
    if (uint64_t peer = 0; absl::SimpleHexAtoi(link.value("peer", ""), &peer)) {
      details.links[peer] = link.value("error", "");
      if (link.contains("clones")) ReadField(link, "clones", details.clones[peer]);
    }
  }
  ReadField(object, "settings", details.settings);
  ReadField(object, "ignoredKeys", details.ignored_keys);
  ReadField(object, "forcesNewCluster", details.forces_new_cluster);
  ReadField(object, "encryption", details.encryption);
  ReadField(object, "rotationStep", details.rotation_step);
  ReadField(object, "rotationID", details.rotation_id);
  ReadField(object, "downgradeTarget", details.downgrade_target);
  ReadField(object, "repairing", details.is_repairing);
  ReadField(object, "unreadableRecords", details.damage.unreadable_records);
  ReadField(object, "unknownKeys", details.damage.has_unknown_keys);
  ReadField(object, "corrupt", details.damage.is_corrupt);
  ReadField(object, "applyWaits", details.damage.apply_waits);
  ReadField(object, "restoredRevision", details.restored.revision);
  ReadField(object, "restoredHash", details.restored.hash);
  ReadField(object, "featureLevel", details.feature_level);
  ReadField(object, "supportedLevel", details.supported_level);
  ReadField(object, "upgradeWaitSeconds", details.upgrade_wait);
  ReadField(object, "authRevision", details.auth_revision);
  ReadField(object, "uptimeSeconds", details.uptime);
  ReadField(object, "dataAgeSeconds", details.data_age);
  ReadField(object, "checkIntervalSeconds", details.check_interval);
  ReadField(object, "checkAgeSeconds", details.check_age);
  ReadField(object, "backupMaxAgeSeconds", details.backup_max_age);
  ReadField(object, "backupAgeSeconds", details.backup_age);
  ReadField(object, "wantsArchive", details.wants_archive);
  if (object.contains("archive")) details.archive = ParseArchive(object.at("archive"));
  ReadField(object, "archiveAgeSeconds", details.archive_age);
  ReadField(object, "measured", details.is_measured);
  ReadField(object, "freeBytes", details.free_bytes);
  ReadField(object, "unreadable", details.unreadable);
  return details;
}

}  // namespace

json ProgressJson(const replica::WriteProgress& progress) {
  return {{"lastTerm", progress.last.term},
          {"lastIndex", progress.last.index},
          {"committedTerm", progress.committed.term},
          {"committedIndex", progress.committed.index},
          {"syncedIndex", progress.synced_index},
          {"pendingSyncMilliseconds", absl::ToInt64Milliseconds(progress.sync_wait)},
          {"pendingCommitMilliseconds", absl::ToInt64Milliseconds(progress.commit_wait)},
          {"pendingStoreWriteMilliseconds", absl::ToInt64Milliseconds(progress.store_wait)}};
}

json LinksJson(const Details& details) {
  json links = json::array();
  for (const auto& [peer, error] : details.links) {
    links.push_back(
        {{"peer", absl::StrCat(absl::Hex(peer))}, {"connected", error.empty()}, {"error", error}});
    if (details.clones.contains(peer)) links.back()["clones"] = details.clones.at(peer);
  }
  return links;
}

std::string FactsJson(const MemberFacts& facts) {
  json object = {{"applied", facts.applied},    {"dbSize", facts.used_bytes},
                 {"version", facts.version},    {"release", facts.release},
                 {"commit", facts.commit},      {"hasLeader", facts.has_leader},
                 {"isLeader", facts.is_leader}, {"diskFull", facts.disk_full},
                 {"quota", facts.quota_bytes},  {"alarms", facts.alarms}};
  if (facts.details) object["details"] = DetailsJson(*facts.details);
  return object.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::optional<MemberFacts> ParseFacts(std::string_view text) {
  const json object = base::ParseJson(text);
  if (!object.is_object()) return std::nullopt;
  MemberFacts facts;
  try {
    ReadField(object, "applied", facts.applied);
    ReadField(object, "dbSize", facts.used_bytes);
    ReadField(object, "version", facts.version);
    ReadField(object, "release", facts.release);
    ReadField(object, "commit", facts.commit);
    ReadField(object, "hasLeader", facts.has_leader);
    ReadField(object, "isLeader", facts.is_leader);
    ReadField(object, "diskFull", facts.disk_full);
    ReadField(object, "quota", facts.quota_bytes);
    ReadField(object, "alarms", facts.alarms);
    if (object.contains("details")) facts.details = ParseDetails(object.at("details"));
  } catch (const json::exception&) {
    return std::nullopt;
  }
  return facts;
}

}  // namespace pintle::server::health
