#include "tests/sim/advised_operator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"

namespace pintle::sim {
namespace {

bool Says(const std::string& text, const std::string& phrase) {
  return absl::StrContains(absl::AsciiStrToLower(text), phrase);
}

// Empty: the phrase does not occur.
std::string WordAfter(const std::string& text, const std::string& phrase) {
  const size_t found = text.find(phrase);
  if (found == std::string::npos) return "";
  const size_t begin = found + phrase.size();
  return text.substr(begin, text.find_first_of(" `", begin) - begin);
}

}  // namespace

Site::Places AdvisedOperator::NamedIn(const std::string& text) {
  Places named = site_.Hosts();
  std::erase_if(named, [&](Place place) { return !Says(text, site_.machine(place).name()); });
  return named;
}

bool AdvisedOperator::Follow(const StatusOutput& output) {
  for (const health::Finding& finding : output.findings) {
    if (!Repair(output.place, finding.text, finding.advice) && !RunCommand(output, finding))
      continue;
    site_.Tell("the operator has acted on: " + finding.text);
    return true;
  }
  return std::ranges::any_of(to_add_,
                             [&](Place place) { return Ran(place, commands_.Join(place, "")); });
}

bool AdvisedOperator::Repair(Place here, const std::string& text, const std::string& advice) {
  const Places all = site_.Hosts();
  Places named = NamedIn(text);
  if (named.empty()) named = all;
  const auto each = [this](const Places& places, bool (Site::*action)(Place)) {
    return std::ranges::count_if(places, [&](Place place) { return (site_.*action)(place); }) > 0;
  };
  if ((Says(advice, "start it") || Says(advice, "start the ")) && each(named, &Site::Start))
    return true;
  // Only a first start imitates an old release.
  if (const Places old = NamedIn(WordAfter(advice, "Upgrade ")); each(old, &Site::Stop))
    return each(old, &Site::Start);
  if (Says(advice, "from here")
          ? site_.RepairLinks({here}, named)
          : Says(advice, "network") && site_.RepairLinks(named, named.size() > 1 ? named : all))
    return true;
  if (Says(advice, "certificate") && Says(advice, "this machine") && site_.RenewCertificate(here))
    return true;
  if (Says(advice, "certificate") && each(named, &Site::RenewCertificate)) return true;
  if (Says(advice, "address") && site_.UpdateConfiguredUrls()) return true;
  if (Says(advice, "disk") && each(named, &Site::RepairDisk)) return true;
  if (Says(advice, "if the disk is lost") && GiveUpDisk(named.front(), advice)) return true;
  Places copies = site_.Clones();
  std::erase_if(copies, [&](Place place) {
    if (Says(advice, "stop the copy")) return !Says(text, site_.machine(place).name());
    return !Says(text, site_.machine(place).url()) && !Says(text, VirtualNetwork::AddressOf(place));
  });
  return Says(advice, "stop") && each(copies, &Site::Stop);
}

bool AdvisedOperator::GiveUpDisk(Place place, const std::string& advice) {
  SimMember& machine = site_.machine(place);
  if (!machine.disk_hangs()) return false;
  if (Says(advice, "`pintle snapshot save") && machine.up())
    site_.KeepBackup(machine.Backup().value_or(""));
  site_.Lose(place);
  return true;
}

bool AdvisedOperator::Ran(Place here, const absl::Status& status) {
  if (status.ok()) return true;
  const std::string text(status.message());
  site_.Tell(absl::StrCat("  refused: ", text, " => ", base::AdviceOf(status)));
  if (!absl::IsAlreadyExists(status)) site_.Count("refusal");
  return Repair(here, text, base::AdviceOf(status)) || Replace(base::AdviceOf(status));
}

bool AdvisedOperator::Replace(const std::string& advice) {
  const std::string name = WordAfter(advice, "`pintle member replace ");
  const Places named = NamedIn(name);
  if (named.empty()) return false;
  if (Says(advice, "is lost") && !site_.IsLost(named.front()) && !site_.HasLostData(named.front()))
    return false;
  if (Says(advice, "stop it")) site_.Stop(named.front());
  return Ran(named.front(), commands_.Join(named.front(), name));
}

bool AdvisedOperator::Recover(const StatusOutput& output, const std::string& advice) {
  const Places named = NamedIn(WordAfter(advice, "`pintle member recover` on "));
  if (named.empty()) return false;
  const Place survivor = named.front();
  Places others = site_.Hosts();
  std::erase(others, survivor);
  if (Says(advice, "stop all other members")) {
    for (const Place place : others) site_.Stop(place);
  } else {  // only if they are lost for good
    for (const health::MemberReport& report : output.survey.members) {
      for (const Place place : NamedIn(report.label())) {
        if (!report.responds && site_.machine(place).running() && !site_.WasEmptied(place))
          return false;
      }
    }
  }
  const absl::Status recovered = commands_.Recover(survivor);
  if (recovered.ok()) to_add_ = others;
  return Ran(survivor, recovered);
}

// The largest one that serves.
bool AdvisedOperator::KeepOneTimeline(const health::Survey& survey) {
  if (survey.Timelines().size() < 2) return false;
  const auto kept = std::ranges::max(survey.Timelines(), {}, [](const auto& each) {
    return std::pair(each.in_step, each.voters.size());
  });
  std::vector<server::replica::TimelineStatus> timeline_statuses = survey.unlisted;
  for (const health::MemberReport& report : survey.members) {
    if (report.details() != nullptr) timeline_statuses.push_back(report.details()->timeline_status);
  }
  std::string names;
  for (const auto& each : timeline_statuses) {
    if (!kept.in_step || each.timeline.id == kept.timeline.id) continue;
    names += each.member.name;
    // "All members" includes those that cannot be reached from here.
    for (const uint64_t id : each.voters) {
      const health::MemberReport* listed = survey.Find(id);
      if (listed != nullptr && !listed->responds && std::ranges::count(kept.voters, id) == 0)
        names += listed->member.name;
    }
  }
  const Places others = NamedIn(names);
  for (const Place place : others) site_.Stop(place);
  for (const Place place : others) Ran(place, commands_.Join(place, site_.machine(place).name()));
  return !others.empty();
}

bool AdvisedOperator::RunCommand(const StatusOutput& output, const health::Finding& finding) {
  const std::string& advice = finding.advice;
  if (const std::string path = WordAfter(advice, "--data-dir "); !path.empty())
    return Ran(output.place, commands_.SalvageSetAside(output.place, path));
  if (Says(advice, "`pintle member recover`")) return Recover(output, advice);
  if (Says(advice, "stop all members of ")) return KeepOneTimeline(output.survey);
  if (uint64_t id = 0; absl::SimpleHexAtoi(WordAfter(advice, "`etcdctl member update "), &id)) {
    return !Says(advice, "once the cluster has a quorum") &&
           commands_.UpdateUrl(output.place, id, WordAfter(advice, "--peer-urls=")).ok();
  }
  if (uint64_t id = 0;
      absl::SimpleHexAtoi(WordAfter(advice, "or drop it with `pintle member remove "), &id)) {
    const Places named = NamedIn(finding.text);
    return !named.empty() && site_.IsLost(named.front()) && commands_.Remove(output.place, id).ok();
  }
  if (Replace(advice)) return true;
  if (!Says(advice, "`pintle member add`")) return false;
  Places joining{output.place};
  if (Says(advice, "on each stopped member")) {
    joining = site_.Hosts();
    std::erase_if(joining, [&](Place place) {
      return !site_.HasExited(place) &&
             !(site_.IsLost(place) && Says(finding.text, site_.machine(place).name()));
    });
  }
  for (const Place place : joining) {
    if (Ran(place, commands_.Join(place, ""))) return true;
  }
  // The advice's other way out, if no member is left to join.
  if (!output.survey.members.empty()) return false;
  if (Says(advice, "`pintle salvage")) return Ran(output.place, commands_.Salvage(output.place));
  if (!Says(advice, "`pintle member resume`")) return false;
  std::erase_if(joining, [this](Place place) { return !site_.Resume(place); });
  return !joining.empty();
}

}  // namespace pintle::sim
