#include "server/cli/status/status_output.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/cli/core/terminal.h"
#include "server/cli/status/upgrade_state.h"
#include "server/convert/backup/status_text.h"
#include "server/health/archive_findings.h"
#include "server/health/causes.h"
#include "server/health/diagnosis.h"

namespace pintle::server::cli {
namespace {

std::string StateOf(const MemberReport& report) {
  if (report.is_displaced) return "unreachable";
  if (!report.responds) return report.member.name.empty() ? "unstarted" : "unreachable";
  if (report.member.promotes_itself) return "joining";
  if (report.is_repairing()) return "repairing";
  if (report.member.is_learner) return "learner";
  if (!report.facts) return "running";
  if (report.facts->is_leader) return "leader";
  return report.facts->has_leader ? "follower" : "leaderless";
}

std::vector<std::string> RowOf(const Survey& survey, const MemberReport& report) {
  std::string size = "-";
  if (report.facts) {
    size = backup::HumanBytes(report.facts->used_bytes);
    if (report.facts->quota_bytes > 0)
      size += " of " + backup::HumanBytes(report.facts->quota_bytes);
  }
  return {report.member.name.empty() ? "-" : report.member.name,
          absl::StrCat(absl::Hex(report.member.id)),
          StateOf(report),
          report.facts ? report.facts->ReleaseText() : "-",
          report.responds ? absl::StrCat(survey.LagOf(report)) : "-",
          size,
          absl::StrJoin(report.member.peer_urls, ",")};
}

std::string HistoryText(const Survey& survey) {
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  if (timelines.size() != 1) return "";
  const std::optional<absl::Duration> age = survey.LastBackupAge();
  return absl::StrCat(
      "Revision ", timelines.front().revision, " of ", Describe(timelines.front().timeline),
      ". Last backup: ", age ? health::AgeText(*age) + " ago" : "none from these members",
      ".\nArchive: ", health::ArchiveSummary(survey), ".\n\n");
}

nlohmann::json TrialJson(const health::Trial& trial) {
  const char* otherwise = trial.failed() ? "failed" : "not tried";
  return {{"result", trial.passed() ? "passed" : otherwise},
          {"url", trial.url},
          {"error", trial.error}};
}

nlohmann::json JsonOf(const Survey& survey, const MemberReport& report) {
  using nlohmann::json;
  json object = {{"name", report.member.name},
                 {"id", absl::StrCat(absl::Hex(report.member.id))},
                 {"state", StateOf(report)},
                 {"peerURLs", report.member.peer_urls},
                 {"clientURLs", report.member.client_urls},
                 {"lag", report.responds ? json(survey.LagOf(report)) : json()}};
  for (const char* field : {"release", "usedBytes", "quotaBytes", "diskFull", "alarms", "timeline",
                            "revision", "log", "links"})
    object[field] = nullptr;
  object["reads"] = json::array();
  for (const health::Trial& read : report.reads) object["reads"].push_back(TrialJson(read));
  if (!report.facts) return object;
  if (!report.facts->release.empty()) object["release"] = report.facts->release;
  object["usedBytes"] = report.facts->used_bytes;
  object["quotaBytes"] = report.facts->quota_bytes;
  object["diskFull"] = report.facts->disk_full;
  object["alarms"] = json::array();
  for (const auto& [type, member] : report.facts->alarms) object["alarms"].push_back(type);
  if (const health::Details* details = report.details()) {
    object["timeline"] = absl::StrCat(absl::Hex(details->timeline_status.timeline.id));
    object["revision"] = details->timeline_status.revision;
    if (details->progress) {
      object["log"] = health::ProgressJson(*details->progress);
      object["links"] = health::LinksJson(*details);
    }
  }
  return object;
}

}  // namespace

std::string StatusTable(const StatusReport& report) {
  std::string text;
  if (!report.survey.members.empty()) {
    TableRows members = {{"NAME", "ID", "STATE", "RELEASE", "LAG", "SIZE", "PEER URL"}};
    for (const MemberReport& member : report.survey.members)
      members.push_back(RowOf(report.survey, member));
    const std::optional<UpgradeState> upgrade = UpgradeState::Of(report.survey);
    text = absl::StrCat(Aligned(members), "\n", upgrade ? upgrade->Text() + "\n" : "",
                        HistoryText(report.survey));
  }
  TableRows machine;
  for (const DiskReport& disk : report.machine.disks)
    machine.push_back({"  " + disk.name, backup::HumanBytes(disk.free_bytes) + " free"});
  for (const CertificateReport& certificate : report.machine.certificates) {
    const bool automatic = certificate.renewal == CertificateReport::Renewal::kByMember;
    machine.push_back({"  " + certificate.name,
                       absl::StrCat(absl::FormatTime("expires %Y-%m-%d", certificate.expires,
                                                     absl::UTCTimeZone()),
                                    automatic ? " (renewed automatically)" : "")});
  }
  if (!machine.empty())
    absl::StrAppend(&text, "This machine (", report.machine.name, "):\n", Aligned(machine), "\n");
  for (const Finding& finding : report.findings)
    absl::StrAppend(&text, finding.is_problem() ? "PROBLEM: " : "WARNING: ", finding.text, "\n  ",
                    finding.advice, "\n");
  return health::IsHealthy(report.survey, report.findings) ? text + "The cluster is healthy.\n"
                                                           : text;
}

nlohmann::json StatusJson(const StatusReport& report) {
  using nlohmann::json;
  const Survey& survey = report.survey;
  json object = {
      {"clusterID",
       survey.cluster_id == 0 ? json() : json(absl::StrCat(absl::Hex(survey.cluster_id)))},
      {"healthy", health::IsHealthy(survey, report.findings)},
      {"quorum", survey.Commits()},
      {"write", survey.write ? TrialJson(*survey.write) : json()},
      {"machine", report.machine.name},
      {"lastBackupAgeSeconds", nullptr},
      {"archive", nullptr},
      {"upgrade", nullptr}};
  if (const auto upgrade = UpgradeState::Of(survey)) object["upgrade"] = upgrade->Json();
  if (const health::Details* best = survey.BestArchive())
    object["archive"] = health::ArchiveJson(*best->archive);
  if (const std::optional<absl::Duration> age = survey.LastBackupAge())
    object["lastBackupAgeSeconds"] = absl::ToInt64Seconds(*age);
  for (const char* list : {"members", "disks", "certificates"}) object[list] = json::array();
  for (const MemberReport& member : survey.members)
    object["members"].push_back(JsonOf(survey, member));
  for (const DiskReport& disk : report.machine.disks)
    object["disks"].push_back({{"name", disk.name}, {"freeBytes", disk.free_bytes}});
  for (const CertificateReport& certificate : report.machine.certificates) {
    object["certificates"].push_back(
        {{"name", certificate.name},
         {"expires",
          absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", certificate.expires, absl::UTCTimeZone())}});
  }
  object["findings"] = health::FindingsJson(report.findings);
  return object;
}

}  // namespace pintle::server::cli
