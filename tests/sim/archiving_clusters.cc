#include "tests/sim/archiving_clusters.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/etcd/rpc.pb.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/time/journal.h"
#include "tests/sim/archive_checks.h"

namespace pintle::sim {
namespace {

using server::archive::Capture;
using server::replica::RequestKind;

server::archive::Keys DrawKeys(SimRandom& random) {
  server::archive::Keys keys;
  if (random.Below(2) == 0) keys.Add(std::string(32, 'k'));
  return keys;
}

}  // namespace

ArchivingClusters::ArchivingClusters(Settings settings, const Plan& plan, uint64_t script_seed)
    : ScriptedCluster(std::move(settings), plan, script_seed), keys_(DrawKeys(random_)) {}

ArchivingClusters::Cluster& ArchivingClusters::AddCluster(History::Kind kind, const Cluster* parent,
                                                          const Places& places) {
  History& history = model_.Begin(kind, parent == nullptr ? nullptr : &parent->history);
  Cluster& cluster = clusters_.emplace_back(Cluster{history, places});
  for (const Place place : places) {
    if (cluster_of_.contains(place)) std::erase(cluster_of_[place]->places, place);
    cluster_of_[place] = &cluster;
    buckets_[place] = std::make_shared<ArchiveClient>(location_.files());
  }
  return cluster;
}

void ArchivingClusters::Start() {
  PollLater();
  WriteLater();
}

void ArchivingClusters::Flush(const Places& places) {
  for (const Place place : places) {
    SimMember& machine = *machines_[place];
    if (!machine.up()) continue;
    processes_[place].is_stopping = true;
    machine.Do([this, &machine] { Poll(machine); });
  }
  Pass(absl::Milliseconds(300));
}

std::optional<SimMember::Place> ArchivingClusters::LeaderOf(const Cluster& cluster) const {
  for (const Place place : cluster.places) {
    if (machines_[place]->up() && machines_[place]->member().status().is_leader) return place;
  }
  return std::nullopt;
}

server::archive::Report ArchivingClusters::ReportOf(const Cluster& cluster) const {
  const std::optional<Place> leader = LeaderOf(cluster);
  return leader ? processes_.at(*leader).archiver->report() : server::archive::Report();
}

void ArchivingClusters::Booted(SimMember& machine) {
  const Place place = machine.place();
  processes_[place].archiver = std::make_unique<server::archive::Archiver>(
      options_, buckets_.at(place), keys_, machine.archive_feed(), machine.clock());
  processes_[place].clocks_heard = {place};
  outcome_.violation.Update(model_.NoteStart(cluster_of_.at(place)->history, machine, Now()));
}

void ArchivingClusters::EntriesApplied(SimMember& machine, std::span<const raft::Entry> entries) {
  outcome_.violation.Update(
      model_.NoteApplied(cluster_of_.at(machine.place())->history, entries, Now()));
}

void ArchivingClusters::Answered(Place asker, Place peer, const pintlepb::PeerResponse& response) {
  if (response.has_clock()) processes_[asker].clocks_heard.insert(peer);
}

void ArchivingClusters::Turned(SimMember& machine) {
  if (!machine.up() || !machine.member().status().is_leader) return;
  const size_t voters = machine.member().members().size();
  const Places& places = cluster_of_.at(machine.place())->places;
  for (WrongClocks::Episode& episode : clocks_.episodes) {
    const size_t wrong = std::ranges::count_if(
        episode.places, [&](Place place) { return std::ranges::count(places, place) > 0; });
    episode.has_majority |= 2 * wrong > voters && Now() <= episode.to;
  }
  const size_t right = std::ranges::count_if(processes_[machine.place()].clocks_heard,
                                             [&](Place place) { return !clocks_.WasWrong(place); });
  if (2 * right <= voters) clocks_.doubts.push_back(Now());
}

void ArchivingClusters::PollLater() {
  events_.After(absl::Milliseconds(random_.Between(10, 90)), [this] {
    PollLater();
    for (const auto& each : machines_) each->Do([this, machine = each.get()] { Poll(*machine); });
  });
}

void ArchivingClusters::Poll(SimMember& machine) {
  Process& process = processes_[machine.place()];
  if (process.capture) Step(machine, *std::exchange(process.capture, std::nullopt));
  if (process.is_capturing || Now() <= process.uploads_until ||
      !(process.is_stopping || process.archiver->IsDue(machine.member().status().is_leader)))
    return;
  process.is_capturing = true;
  process.capture_began = Now();
  server::archive::TakeCapture(machine.member(), machine.clock(),
                               /*asks_quorum=*/!process.is_stopping,
                               [&process](std::optional<Capture> capture) {
                                 process.is_capturing = false;
                                 process.capture = std::move(capture);
                               });
  machine.Wake();
}

void ArchivingClusters::Step(SimMember& machine, const Capture& capture) {
  const Place place = machine.place();
  Process& process = processes_[place];
  if (random_.Below(4) == 0) CheckJournal(machine, capture.store);
  if (process.is_stopping) process.archiver->Flush(capture);
  if (!process.is_stopping) process.archiver->Step(capture);
  if (process.archiver->TakeStampRequest()) {
    machine.member().ProposeStamp();
    machine.Wake();
  }
  ArchiveClient::Effects effects = buckets_[place]->TakeBack();
  if (!effects.removed.empty()) Remove(place, effects.removed);
  if (!effects.written.empty()) Upload(place, std::move(effects.written), capture);
  Mix(location_.files().size());
}

// Followers rarely upload, so the files alone would not show what they know.
void ArchivingClusters::CheckJournal(const SimMember& machine,
                                     const server::replica::HeldStore& store) {
  const History& history = cluster_of_.at(machine.place())->history;
  // A new cluster may accept a write before its first epoch. That has no time, and is in every
  // base.
  const server::replica::EpochChain chain = machine.member().epochs();
  const server::replica::Epoch* const first = chain.Find(1);
  const int64_t after = std::max(store.compacted, first == nullptr ? 1 : first->start.revision);
  if (after >= store.revision) return;
  const auto journal = server::replica::ReadJournal(*store.content, after, store.revision, Now());
  const absl::Status found = journal.ok() ? CheckTimesAndAuthors(history, after, store.revision,
                                                                 journal->marks, journal->authors)
                                          : journal.status();
  if (!found.ok()) Fail(absl::StrCat("on member ", machine.place(), ", ", found.message()));
}

// A slow upload holds up its archiver, and arrives even if the member crashes.
void ArchivingClusters::Upload(Place place, ArchiveClient::Files written, const Capture& capture) {
  const History* const writer = &cluster_of_.at(place)->history;
  const absl::Time confirmed =
      capture.is_current ? processes_[place].capture_began : absl::InfinitePast();
  const auto arrive = [=, this, revision = capture.store.revision,
                       written = std::move(written)](bool has_crashed) {
    for (const auto& [path, bytes] : written) {
      Tell(absl::StrCat("member ", place, " uploads ", path));
      const auto name = server::archive::ParseFileName(path.substr(path.rfind('/') + 1));
      const bool is_idle = name && name->first == revision + 1;
      outcome_.violation.Update(
          location_.Add(path, bytes, {writer, Now(), is_idle ? confirmed : absl::InfinitePast()}));
      if (has_crashed) location_.NoteArrivalAfterCrash(path);
    }
  };
  if (slow_uploads_ == 0) return arrive(/*has_crashed=*/false);
  --slow_uploads_;
  ++outcome_.faults["archive-slow-upload"];
  const absl::Duration takes = absl::Milliseconds(random_.Between(500, 5000));
  const absl::Time until = processes_[place].uploads_until = Now() + takes;
  events_.After(takes,
                [this, place, until, arrive] { arrive(processes_[place].uploads_until != until); });
}

void ArchivingClusters::Remove(Place place, const std::vector<std::string>& paths) {
  for (const std::string& path : paths) location_.NoteRemoval(path, Now());
  const RemovalCheck check(model_, location_);
  for (const std::string& path : paths) {
    Tell(absl::StrCat("member ", place, " removes ", path));
    location_.files().erase(path);
  }
  const bool keeps_all = options_.retention == absl::ZeroDuration();
  outcome_.violation.Update(
      check.Check(cluster_of_.at(place)->history, paths,
                  keeps_all ? absl::InfinitePast() : Now() - options_.retention));
}

// Some requests follow each other within one stamp's interval.
void ArchivingClusters::WriteLater() {
  const uint64_t pause_us = random_.Below(random_.Below(4) == 0 ? 20'000 : 160'000);
  events_.After(absl::Microseconds(pause_us), [this] {
    WriteLater();
    for (const Cluster& cluster : clusters_) {
      if (cluster.is_idle || cluster.places.empty()) continue;
      SimMember& machine = *machines_[cluster.places[random_.Below(cluster.places.size())]];
      if (!machine.up() || !machine.member().Serves(server::replica::Access::kKeys)) continue;
      const auto [kind, body] = DrawRequest(*machine.member().view());
      Propose(machine, kind, body);
    }
  });
}

void ArchivingClusters::Propose(SimMember& machine, RequestKind kind, const std::string& body) {
  if (random_.Below(3) == 0)
    user_ = random_.Below(4) == 0 ? "" : absl::StrCat("author", random_.Below(3));
  ++outcome_.calls;
  model_.NoteRequest(body, Now());
  machine.member().ProposeFor(
      user_.empty() ? kv::auth::Caller() : kv::auth::Caller::User(user_, /*auth_revision=*/0), kind,
      body, [this](const auto& applied) { outcome_.answered += applied.ok(); });
  machine.Wake();
}

std::pair<RequestKind, std::string> ArchivingClusters::DrawRequest(const kv::ReadView& view) {
  const uint64_t draw = random_.Below(100);
  const auto key = [this] { return absl::StrCat("key", random_.Below(10)); };
  if (draw < 5) {
    etcdserverpb::CompactionRequest compaction;
    compaction.set_revision(
        std::max<int64_t>(view.revision() - static_cast<int64_t>(random_.Below(4)), 1));
    return {RequestKind::kCompaction, compaction.SerializeAsString()};
  }
  if (draw < 12) return DrawAuthRequest();
  if (draw < 17) {
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(++last_lease_);
    grant.set_ttl(random_.Below(2) == 0 ? 2 : 1000);
    return {RequestKind::kLeaseGrant, grant.SerializeAsString()};
  }
  if (draw < 19) {
    etcdserverpb::LeaseRevokeRequest revoke;
    revoke.set_id(last_lease_ - static_cast<int64_t>(random_.Below(3)));
    return {RequestKind::kLeaseRevoke, revoke.SerializeAsString()};
  }
  if (draw < 30) {
    etcdserverpb::DeleteRangeRequest removal;
    removal.set_key(key());
    // The range's end makes the request unique, so that the model knows when it was sent.
    removal.set_range_end(absl::StrCat(draw < 22 ? "l" : removal.key(), outcome_.calls));
    return {RequestKind::kDeleteRange, removal.SerializeAsString()};
  }
  etcdserverpb::PutRequest put;
  // Some keys change so rarely that their last values are in a base or an index.
  put.set_key(draw % 16 == 0 ? absl::StrCat("rare", random_.Below(10)) : key());
  put.set_value(absl::StrCat("value", outcome_.calls));
  if (draw < 48) put.set_lease(last_lease_);
  return {RequestKind::kPut, put.SerializeAsString()};
}

std::pair<RequestKind, std::string> ArchivingClusters::DrawAuthRequest() {
  const std::string role = absl::StrCat("role", random_.Below(3));
  const std::string user = absl::StrCat("user", random_.Below(2));
  const uint64_t draw = random_.Below(8);
  if (draw < 2) {
    etcdserverpb::AuthRoleAddRequest request;
    request.set_name(role);
    return {RequestKind::kAuthRoleAdd, request.SerializeAsString()};
  }
  if (draw < 3) {
    etcdserverpb::AuthRoleDeleteRequest request;
    request.set_role(role);
    return {RequestKind::kAuthRoleDelete, request.SerializeAsString()};
  }
  if (draw < 5) {
    etcdserverpb::AuthUserAddRequest request;
    request.set_name(user);
    request.mutable_options()->set_no_password(true);
    return {RequestKind::kAuthUserAdd, request.SerializeAsString()};
  }
  if (draw < 6) {
    etcdserverpb::AuthUserDeleteRequest request;
    request.set_name(user);
    return {RequestKind::kAuthUserDelete, request.SerializeAsString()};
  }
  etcdserverpb::AuthUserGrantRoleRequest request;
  request.set_user(user);
  request.set_role(role);
  return {RequestKind::kAuthUserGrantRole, request.SerializeAsString()};
}

}  // namespace pintle::sim
