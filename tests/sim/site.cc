#include "tests/sim/site.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "net/io/connect_failure.h"

namespace pintle::sim {

Site::Places Site::Hosts() {
  Places hosts;
  for (Place place = 0; place < settings_.members; ++place) {
    hosts.push_back(place);
    std::swap(hosts.back(), hosts[random_.Below(hosts.size())]);
  }
  return hosts;
}

Site::Places Site::Clones() const {
  Places clones = AllPlaces();
  std::erase_if(clones, [this](Place place) { return place < settings_.members; });
  return clones;
}

absl::StatusOr<SimMember*> Site::Connect(Place from, const std::string& url) const {
  for (const auto& each : machines_) {
    const Place to = each->place();
    if (each->url() != url) continue;
    if (broken_links_.contains({from, to}) || broken_links_.contains({to, from}))
      return absl::UnavailableError("timed out");
    if (!each->up()) break;
    if (expired_.contains(to) || expired_.contains(from)) {
      return net::WithConnectFailure(
          absl::UnavailableError(expired_.contains(to)
                                     ? "certificate has expired"
                                     : "sslv3 alert certificate expired (SSL routines)"),
          net::ConnectFailure::kTls);
    }
    return each.get();
  }
  return absl::UnavailableError("Connection refused");
}

std::vector<std::string> Site::CurrentUrls() const {
  std::vector<std::string> urls(settings_.members);
  for (Place place = 0; place < urls.size(); ++place) urls[place] = machine(place).url();
  return urls;
}

std::vector<std::string> Site::ConfiguredUrls() const {
  std::vector<std::string> urls = CurrentUrls();
  for (Place place = 0; place < urls.size() && !urls_are_updated_; ++place)
    urls[place] = UrlOf(place);
  return urls;
}

bool Site::HasLostData(Place place) {
  const SimMember& emptied = machine(place);
  const bool waits =
      emptied.up() && emptied.member().timelines().timeline_status().timeline.id == 0;
  return WasEmptied(place) && (HasExited(place) || waits);
}

bool Site::Start(Place place) {
  if (machine(place).running() || IsLost(place) || HasExited(place)) return false;
  machine(place).Boot();
  return true;
}

bool Site::Stop(Place place) {
  const bool was_supervised = supervised_.erase(place) > 0;
  if (!machine(place).running()) return was_supervised;
  Tell(absl::StrCat("machine ", place, " is stopped"));
  machine(place).Kill(/*power=*/false);
  return true;
}

void Site::Refused(SimMember& stopped, server::replica::Refusal reason) {
  const Place place = stopped.place();
  exited_.insert(place);
  if (reason != server::replica::Refusal::kClone) supervised_.erase(place);
  if (!supervised_.contains(place)) return;
  events_.After(absl::Seconds(2), [this, place] {
    if (!supervised_.contains(place)) return;
    exited_.erase(place);
    Start(place);
  });
}

bool Site::Resume(Place place) {
  if (!machine(place).Resume().ok()) return false;
  exited_.erase(place);
  return Start(place);
}

void Site::BreakLink(Place from, Place to) {
  Tell(absl::StrCat("the link from ", from, " to ", to, " breaks"));
  broken_links_.insert({from, to});
  network_.Cut(from, to);
}

void Site::RestoreBrokenLinks() {
  network_.Heal();
  for (const auto& [from, to] : broken_links_) network_.Cut(from, to);
}

bool Site::RepairLinks(const Places& between, const Places& and_these) {
  size_t repaired = 0;
  for (const Place one : between) {
    for (const Place other : and_these)
      repaired += broken_links_.erase({one, other}) + broken_links_.erase({other, one});
  }
  if (repaired > 0) RestoreBrokenLinks();
  return repaired > 0;
}

bool Site::UpdateConfiguredUrls() {
  if (ConfiguredUrls() == CurrentUrls()) return false;
  urls_are_updated_ = true;
  return true;
}

void Site::ExpireCertificate(Place place) {
  expired_.insert(place);
  network_.ExpireCertificate(place);
}

bool Site::RenewCertificate(Place place) {
  network_.RenewCertificate(place);
  return expired_.erase(place) > 0;
}

bool Site::RepairDisk(Place place) {
  if (!machine(place).disk_hangs() || dead_disks_.contains(place)) return false;
  machine(place).HangDisk(false);
  return true;
}

void Site::Lose(Place place) {
  Tell(absl::StrCat("machine ", place, " is lost"));
  Reinstall(place, machine(place).id());
  machine(place).HangDisk(false);
  dead_disks_.erase(place);
  lost_.insert(place);
}

void Site::Provide(Place place) {
  if (IsLost(place)) RenewCertificate(place);
}

void Site::Reinstall(Place place, raft::MemberId id) {
  LoadImage(
      place,
      {.disk = {.folders = {"", "/disk"}}, .id = id, .name = machine(place).name(), .joins = true});
}

void Site::LoadImage(Place place, const SimMember::Image& image) {
  machine(place).LoadImage(image);
  lost_.erase(place);
  emptied_.erase(place);
  exited_.erase(place);
}

}  // namespace pintle::sim
