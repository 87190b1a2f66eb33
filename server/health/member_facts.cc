#include "server/health/member_facts.h"

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::health {
namespace {

using nlohmann::json;

// The fields that are written and read as they are: each calls `visit(name, value)` for all of
// them.
constexpr auto kFactsFields = [](auto& facts, auto visit) {
  visit("applied", facts.applied);
  visit("dbSize", facts.used_bytes);
  visit("version", facts.version);
  visit("release", facts.release);
  visit("commit", facts.commit);
  visit("hasLeader", facts.has_leader);
  visit("isLeader", facts.is_leader);
  visit("diskFull", facts.disk_full);
  visit("quota", facts.quota_bytes);
  visit("alarms", facts.alarms);
  visit("memberList", facts.member_list);
};

constexpr auto kDetailsFields = [](auto& details, auto visit) {
  visit("settings", details.settings);
  visit("ignoredKeys", details.ignored_keys);
  visit("forcesNewCluster", details.forces_new_cluster);
  visit("encryption", details.encryption);
  visit("rotationStep", details.rotation_step);
  visit("rotationID", details.rotation_id);
  visit("downgradeTarget", details.downgrade_target);
  visit("repairing", details.is_repairing);
  visit("unreadableRecords", details.damage.unreadable_records);
  visit("unknownKeys", details.damage.has_unknown_keys);
  visit("corrupt", details.damage.is_corrupt);
  visit("applyWaits", details.damage.apply_waits);
  visit("restoredRevision", details.restored.revision);
  visit("restoredHash", details.restored.hash);
  visit("featureLevel", details.feature_level);
  visit("supportedLevel", details.supported_level);
  visit("upgradeWaitSeconds", details.upgrade_wait);
  visit("fastestGrowing", details.space.fastest_growing);
  visit("blocked", details.space.blocked);
  visit("budgets", details.space.budgets);
  visit("authRevision", details.auth_revision);
  visit("expiringClients", details.expiring_clients);
  visit("uptimeSeconds", details.uptime);
  visit("dataAgeSeconds", details.data_dir_age);
  visit("checkIntervalSeconds", details.check_interval);
  visit("checkAgeSeconds", details.check_age);
  visit("backupMaxAgeSeconds", details.backup_max_age);
  visit("backupAgeSeconds", details.backup_age);
  visit("wantsArchive", details.wants_archive);
  visit("archiveAgeSeconds", details.archive_age);
  visit("measured", details.is_measured);
  visit("freeBytes", details.free_bytes);
  visit("unreadable", details.unreadable);
  visit("plaintext", details.plaintext);
};

constexpr auto kArchiveFields = [](auto& report, auto visit) {
  visit("location", report.location);
  visit("series", report.series);
  visit("encrypted", report.is_encrypted);
  visit("leavesMachine", report.leaves_machine);
  visit("writingBase", report.is_writing_base);
  visit("stuck", report.is_stuck);
  visit("otherSeries", report.others);
  visit("error", report.error);
  visit("retentionError", report.retention_error);
};

// A duration is in seconds, and an empty optional is left out.
struct FieldWriter {
  void operator()(const char* name, const auto& value) const { object[name] = value; }
  void operator()(const char* name, absl::Duration value) const {
    object[name] = absl::ToInt64Seconds(value);
  }
  template <typename Value>
  void operator()(const char* name, const std::optional<Value>& value) const {
    if (value.has_value()) (*this)(name, *value);
  }

  json& object;
};

// Throws nlohmann's exceptions for a field of the wrong type.
struct FieldReader {
  void operator()(const char* name, auto& value) const {
    if (object.contains(name)) object.at(name).get_to(value);
  }
  void operator()(const char* name, absl::Duration& value) const {
    value = absl::Seconds(object.value(name, int64_t{0}));
  }
  template <typename Value>
  void operator()(const char* name, std::optional<Value>& value) const {
    if (object.contains(name)) (*this)(name, value.emplace());
  }

  const json& object;
};

json PointJson(const std::optional<archive::Point>& point) {
  if (!point) return nullptr;
  return {{"revision", point->revision}, {"unixMilliseconds", absl::ToUnixMillis(point->time)}};
}

std::optional<archive::Point> ParsePoint(const json& object, const char* name) {
  if (!object.contains(name) || object.at(name).is_null()) return std::nullopt;
  const json& point = object.at(name);
  return archive::Point{point.at("revision").get<int64_t>(),
                        absl::FromUnixMillis(point.at("unixMilliseconds").get<int64_t>())};
}

archive::Report ParseArchive(const json& object) {
  archive::Report report{.oldest = ParsePoint(object, "oldest"),
                         .newest = ParsePoint(object, "newest")};
  kArchiveFields(report, FieldReader{object});
  for (const json& gap : object.value("gaps", json::array())) {
    const std::optional<archive::Point> from = ParsePoint(gap, "from");
    const std::optional<archive::Point> to = ParsePoint(gap, "to");
    if (from && to) report.gaps.push_back({*from, *to});
  }
  return report;
}

json DetailsJson(const Details& details) {
  json object = {{"standing", absl::Base64Escape(EncodeTimelineStatus(details.timeline_status))},
                 {"links", LinksJson(details)}};
  kDetailsFields(details, FieldWriter{object});
  if (details.fork)
    object["meeting"] = {{"text", details.fork->text},
                         {"advice", details.fork->advice},
                         {"stopped", details.stopped_member}};
  if (details.progress) object["log"] = ProgressJson(*details.progress);
  if (details.archive) object["archive"] = ArchiveJson(*details.archive);
  return object;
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
    DecodeTimelineStatus(bytes, details.timeline_status);
  if (object.contains("meeting")) {
    const json& fork = object.at("meeting");
    details.fork = Warning(kinds::kTimelinesMet, fork.value("text", ""), fork.value("advice", ""));
    FieldReader{fork}("stopped", details.stopped_member);
  }
  if (object.contains("log")) details.progress = ParseProgress(object.at("log"));
  for (const json& link : object.value("links", json::array())) {
    if (uint64_t peer = 0; absl::SimpleHexAtoi(link.value("peer", ""), &peer)) {
      details.links[peer] = link.value("error", "");
      if (link.contains("clones")) link.at("clones").get_to(details.clones[peer]);
    }
  }
  if (object.contains("archive")) details.archive = ParseArchive(object.at("archive"));
  kDetailsFields(details, FieldReader{object});
  return details;
}

}  // namespace

json ArchiveJson(const archive::Report& report) {
  json object = {{"oldest", PointJson(report.oldest)},
                 {"newest", PointJson(report.newest)},
                 {"gaps", json::array()}};
  kArchiveFields(report, FieldWriter{object});
  for (const archive::Gap& gap : report.gaps)
    object["gaps"].push_back({{"from", PointJson(gap.from)}, {"to", PointJson(gap.to)}});
  return object;
}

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
  json object;
  kFactsFields(facts, FieldWriter{object});
  if (facts.details) object["details"] = DetailsJson(*facts.details);
  return object.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::optional<MemberFacts> ParseFacts(std::string_view text) {
  const json object = base::ParseJson(text);
  if (!object.is_object()) return std::nullopt;
  MemberFacts facts;
  try {
    kFactsFields(facts, FieldReader{object});
    if (object.contains("details")) facts.details = ParseDetails(object.at("details"));
  } catch (const json::exception&) {
    return std::nullopt;
  }
  return facts;
}

}  // namespace pintle::server::health
