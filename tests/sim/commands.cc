#include "tests/sim/commands.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/backup/backup_file.h"
#include "server/convert/offline/stopped_member.h"
#include "server/health/diagnosis.h"
#include "server/health/gathering.h"
#include "server/health/quorum_rules.h"
#include "server/health/replica_facts.h"
#include "server/health/serving.h"
#include "server/health/trial_rules.h"
#include "server/replica/errors.h"

namespace pintle::sim {
namespace {

using health::MemberReport;
using health::Survey;
using health::Trial;
using server::replica::Member;
using server::replica::MemberChange;

health::PeerResponse ResponseOf(const absl::StatusOr<SimMember*>& reached) {
  if (!reached.ok()) return {reached.status()};
  Member& member = (*reached)->member();
  health::PeerResponse response{absl::NotFoundError("it has no member list"),
                                health::ParseFacts(FactsJson(health::ReplicaFacts(member, {})))};
  if (auto listing = member.peer_handler().OnMemberListRequest().facts)
    response.listing = *std::move(listing);
  return response;
}

// The leader comes first.
std::vector<std::string> UrlsOfServingVoters(const Survey& survey, uint64_t except = 0) {
  std::vector<std::string> urls;
  for (const MemberReport& report : survey.members) {
    if (ClaimsToServe(report) && report.votes() && report.member.id != except)
      urls.insert(report.facts && report.facts->is_leader ? urls.begin() : urls.end(), report.url);
  }
  return urls;
}

// The real command would hang in its first write, which the operator takes for that finding.
absl::Status CheckDiskWorks(const SimMember& machine) {
  if (!machine.disk_hangs()) return absl::OkStatus();
  return base::WithAdvice(absl::DeadlineExceededError("the command hangs on " + machine.name()),
                          server::health::kHangingDiskAdvice);
}

}  // namespace

health::OwnData Commands::DataOf(Place place) {
  return health::ReadOwnData(site_.machine(place).disk(), kDataDir);
}

absl::StatusOr<Survey> Commands::TakeSurvey(Place place, const std::vector<std::string>& urls) {
  const auto ask = [&](const std::vector<std::string>& asked, health::PeerResponses& responses) {
    for (const std::string& url : asked) {
      if (!responses.contains(url)) responses[url] = ResponseOf(site_.Connect(place, url));
    }
  };
  return health::GatherSurvey(ask, urls, /*cluster_id=*/1);
}

absl::StatusOr<Survey> Commands::SurveyOwnCluster(Place place) {
  std::vector<std::string> urls = site_.ConfiguredUrls();
  urls.push_back(site_.machine(place).url());
  return TakeSurvey(place, urls);
}

Trial Commands::Try(Place place, const std::vector<std::string>& urls,
                    absl::FunctionRef<void(Member&, const Result&)> send) {
  if (urls.empty()) return {Trial::Outcome::kNoOwnRoute, "", "no client URL is usable"};
  const absl::Duration deadline = site_.now() + health::kTrialTimeout;
  for (size_t attempt = 0;; ++attempt) {
    const std::string& url = urls[attempt % urls.size()];
    const absl::StatusOr<SimMember*> reached = site_.Connect(place, url);
    absl::Status status = reached.status();
    if (status.ok())
      status = (*reached)->member().ServedView(server::replica::Access::kKeys).status();
    if (status.ok()) {
      const auto result = std::make_shared<Result::element_type>();
      send((*reached)->member(), result);
      (*reached)->Wake();
      while (!result->has_value() && site_.now() < deadline) site_.Pass(absl::Milliseconds(5));
      status = result->value_or(absl::DeadlineExceededError("timed out"));
    }
    if (status.ok()) return {.url = url};
    if (!health::ShouldRetry(status, deadline - site_.now()))
      return {Trial::Outcome::kFailed, url, std::string(status.message())};
    site_.Pass(health::kTrialPause);
  }
}

Trial Commands::TryWrite(Place place, const Survey& survey) {
  return Try(place, UrlsOfServingVoters(survey), [](Member& member, const Result& result) {
    member.Propose(server::replica::RequestKind::kDeleteRange,
                   health::OfEmptyRange<etcdserverpb::DeleteRangeRequest>().SerializeAsString(),
                   [result](const auto& applied) { *result = applied.status(); });
  });
}

void Commands::TryCluster(Place place, Survey& survey) {
  if (!IsWorthTrying(survey)) return;
  const Trial write = TryWrite(place, survey);
  survey.write = write;
  const uint64_t index = write.passed() ? survey.Newest()->applied + 1 : 0;
  for (MemberReport& report : survey.members) {
    if (!ClaimsToServe(report)) continue;
    report.reads.push_back(Try(place, {report.url}, [](Member& member, const Result& result) {
      member.LinearizableRead([result](const auto& view) { *result = view.status(); });
    }));
    for (const absl::Duration end = site_.now() + health::kTrialTimeout; site_.now() < end;) {
      health::PeerResponse response = ResponseOf(site_.Connect(place, report.url));
      if (!response.facts) break;
      report.facts = std::move(response.facts);
      if (HasSyncedOrStalled(report, index)) break;
      site_.Pass(absl::Milliseconds(250));
    }
  }
}

StatusOutput Commands::Status(Place place) {
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(place);
  StatusOutput output{place, survey.value_or(Survey())};
  TryCluster(place, output.survey);
  output.findings = Diagnose(output.survey);
  if (!survey.ok()) output.findings.push_back(health::SurveyFailure(survey.status()));
  DiagnoseOwnData(output.survey, DataOf(place), output.findings);
  health::SortProblemsFirst(output.findings);
  site_.Tell(absl::StrCat("pintle status on m", place));
  for (const health::Finding& finding : output.findings)
    site_.Tell(absl::StrCat("  ", finding.text, " => ", finding.advice));
  return output;
}

void Commands::MustSucceed(const std::string& command, const absl::Status& status) {
  site_.Count(command);
  if (status.ok()) return;
  site_.Fail(absl::StrCat("a ", command, " passed its checks, and failed: ", status.message()));
}

absl::Status Commands::Recover(Place place) {
  site_.Tell(absl::StrCat("pintle member recover on m", place));
  SimMember& machine = site_.machine(place);
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(place));
  PINTLE_ASSIGN_OR_RETURN(const MemberReport* own, FindSurvivor(survey, machine.id().value()));
  if (own->url != machine.url()) return absl::FailedPreconditionError("it is not running");
  PINTLE_RETURN_IF_ERROR(CheckSurvivor(survey, *own));
  PINTLE_RETURN_IF_ERROR(CheckDiskWorks(machine));
  Site::Places survivors;
  for (const MemberReport& report : survey.members) {
    if (report.responds) survivors.push_back((*site_.Connect(place, report.url))->place());
  }
  site_.WillRecover(place, survivors);
  site_.Stop(place);
  machine.RecoverAtNextStart();
  site_.Start(place);
  // The command warns that the member stops if the others were only cut off.
  MustSucceed("recovery", site_.Await("a leader", [&] {
    return machine.up() ? machine.member().in_step() : DataOf(place).has_yielded();
  }));
  return absl::OkStatus();
}

absl::Status Commands::Change(Place place, const Survey& survey, const MemberChange& change) {
  const bool removes = change.kind == MemberChange::Kind::kRemove;
  const absl::Status was_applied =
      removes ? server::replica::ErrMemberNotFound() : server::replica::ErrMemberIdExists();
  Trial trial;
  for (int attempt = 0; attempt < 5; ++attempt) {
    trial =
        Try(place, UrlsOfServingVoters(survey, removes ? change.id : 0),
            [&](Member& member, const Result& result) {
              member.ChangeMembers(change, [result](const auto& list) { *result = list.status(); });
            });
    if (trial.passed() || trial.error == was_applied.message()) return absl::OkStatus();
  }
  return absl::UnavailableError(trial.error);
}

absl::Status Commands::UpdateUrl(Place place, uint64_t id, const std::string& url) {
  site_.Tell("etcdctl member update to " + url);
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(place));
  return Change(place, survey, {.kind = MemberChange::Kind::kUpdate, .id = id, .peer_urls = {url}});
}

absl::Status Commands::Remove(Place place, uint64_t id) {
  site_.Tell(absl::StrCat("pintle member remove ", absl::Hex(id)));
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(place));
  return Change(place, survey, {.kind = MemberChange::Kind::kRemove, .id = id});
}

absl::Status Commands::SaveOwnWrites(Place place, const health::Successor& successor) {
  using server::offline::StoppedMember;
  if (!DataOf(place).identity) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const auto data,
                          StoppedMember::Open(site_.machine(place).disk(), {kDataDir, ""}));
  const std::optional<server::replica::Timeline> stored = health::StoredTimeline(*data);
  PINTLE_ASSIGN_OR_RETURN(const Member* member, data->Replay(StoppedMember::Extent::kWholeLog));
  if (!MayLackWrites(successor, health::HistoryOf(*data, *member, stored))) return absl::OkStatus();
  return KeepBackupOf(*member);
}

absl::Status Commands::SalvageSetAside(Place place, const std::string& path) {
  using server::offline::StoppedMember;
  site_.Tell("pintle salvage --data-dir " + path);
  VirtualDisk& disk = site_.machine(place).disk();
  PINTLE_ASSIGN_OR_RETURN(const auto data, StoppedMember::Open(disk, {path, ""}));
  if (!disk.Exists(data->store_folder())) return absl::NotFoundError("its store is still in use");
  PINTLE_ASSIGN_OR_RETURN(const Member* member, data->Replay(StoppedMember::Extent::kWholeLog));
  PINTLE_RETURN_IF_ERROR(KeepBackupOf(*member));
  site_.Count("set-aside");
  return disk.RemoveFolder(path);
}

absl::Status Commands::KeepBackupOf(const Member& member) {
  VirtualDisk target(/*seed=*/0);
  PINTLE_RETURN_IF_ERROR(target.MakeFolder("/backups"));
  PINTLE_RETURN_IF_ERROR(server::backup::WriteBackupFile(
      target, member.store().NewSnapshot(), server::backup::BackupOrigin{}, "/backups/own.db"));
  PINTLE_ASSIGN_OR_RETURN(std::string file, target.ReadWhole("/backups/own.db"));
  site_.Tell("its data is saved as a backup");
  site_.KeepBackup(std::move(file));
  return absl::OkStatus();
}

absl::Status Commands::Salvage(Place place) {
  site_.Tell(absl::StrCat("pintle salvage on m", place, ", and pintle snapshot restore"));
  PINTLE_RETURN_IF_ERROR(SaveOwnWrites(place, {}));
  const std::string backup = site_.backups().back();
  Site::Places hosts = site_.Hosts();
  std::ranges::sort(hosts);
  for (const Place host : hosts) {
    site_.Stop(host);
    absl::Status restored = SaveOwnWrites(host, {});
    site_.Reinstall(host, raft::MemberId(host + 1));
    site_.machine(host).MoveTo(UrlOf(host));  // the restore lists the first addresses
    restored.Update(site_.machine(host).Restore(backup, hosts));
    MustSucceed("restore", restored);
  }
  for (const Place host : hosts) site_.Start(host);
  return absl::OkStatus();
}

absl::Status Commands::RunJoin(Place place, const Survey& survey, const health::JoinSteps& steps) {
  const std::vector<std::string> urls{site_.machine(place).url()};
  const uint64_t id = steps.adds() ? ++next_id_ : steps.own->member.id;
  if (!steps.keeps_data) {
    site_.Stop(place);
    PINTLE_RETURN_IF_ERROR(SaveOwnWrites(place, ClusterAsSuccessor(survey, DataOf(place))));
    site_.Reinstall(place, raft::MemberId(id));
  }
  if (steps.old != nullptr) {
    PINTLE_RETURN_IF_ERROR(
        Change(place, survey, {.kind = MemberChange::Kind::kRemove, .id = steps.old->member.id}));
  }
  if (steps.adds()) PINTLE_RETURN_IF_ERROR(Change(place, survey, {.id = id, .peer_urls = urls}));
  return site_.Await("the member to catch up", [&] {
    site_.Start(place);
    site_.Pass(absl::Seconds(1));
    const absl::StatusOr<Survey> later = TakeSurvey(place, site_.CurrentUrls());
    return later.ok() && !JoinProgress(*later, urls);
  });
}

absl::Status Commands::Join(Place place, const std::string& replaced) {
  site_.Tell(absl::StrCat("pintle member ", replaced.empty() ? "add" : "replace", " on m", place));
  const SimMember& machine = site_.machine(place);
  site_.Provide(place);
  std::vector<std::string> others = site_.CurrentUrls();
  std::erase(others, machine.url());
  PINTLE_ASSIGN_OR_RETURN(Survey survey, TakeSurvey(place, others));
  const auto named = std::ranges::find(survey.members, replaced, &MemberReport::label);
  const health::Joiner joiner{.name = machine.name(),
                              .urls = {machine.url()},
                              .data = DataOf(place),
                              .replaced = replaced,
                              .named = named == survey.members.end() ? nullptr : &*named,
                              .replaced_is_configured = true};
  PINTLE_ASSIGN_OR_RETURN(const health::JoinSteps steps, DecideJoin(survey, joiner));
  if (steps.keeps_data && steps.old == nullptr) {
    return site_.Start(place) ? absl::OkStatus() : absl::AlreadyExistsError("nothing to do");
  }
  survey.write = TryWrite(place, survey);
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  PINTLE_RETURN_IF_ERROR(CheckDiskWorks(machine));
  MustSucceed("join", RunJoin(place, survey, steps));
  return absl::OkStatus();
}

}  // namespace pintle::sim
