#include "tests/sim/sim_member.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/convert/backup/etcd_export.h"
#include "server/convert/backup/restore.h"
#include "server/etcd/kubernetes/kind_filter.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/timelines/fork_file.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/store/segment_store.h"
#include "tests/sim/manifest_on_disk.h"

namespace pintle::sim {
namespace {

using server::replica::Member;
using server::replica::MemberOptions;
using server::replica::Refusal;

constexpr absl::Duration kTick = absl::Milliseconds(100);
constexpr absl::Duration kHandOver = absl::Microseconds(5);  // from one thread to another

double RateOf(SimRandom& random, double drift) {
  return 1 + drift * (static_cast<double>(random.Below(2001)) / 1000 - 1);
}

// So that a run of seconds and kilobytes reaches what takes a real member hours and gigabytes.
void ScaleDown(const Settings& settings, MemberOptions& options) {
  options.lease_checkpoint_interval = absl::Seconds(1);  // shorter than every lease lives
  options.wal.first_segment_bytes = settings.first_segment_bytes;
  options.wal.sector_bytes = VirtualDisk::kSectorBytes;
  options.wal.largest_segment_bytes = settings.largest_segment_bytes;
  options.retention = settings.retention;
  options.content_check_interval = settings.content_check_interval;
  options.scrub_interval = settings.scrub_interval;
  options.store = {.value_cache_bytes = settings.value_cache_bytes,
                   .compaction_slice = settings.compaction_slice};
  options.index = {
      .least_keys = 1, .look_every = settings.index_every, .longest_wait = absl::ZeroDuration()};
  options.hub = {.window_bytes = settings.watch_window_bytes};
  options.min_garbage_bytes = settings.store_segment_bytes / 4;
  options.IgnoreSpace();
  if (!settings.manages_space) return;
  options.least_room_bytes = 50000;
  options.wal.segment_slack_bytes = 2 * options.wal.sector_bytes;
  options.retention.max_unflushed_bytes = 131072;
  options.retention.max_backlog_bytes = 262144;
}

}  // namespace

std::string UrlOf(SimMember::Place place) { return absl::StrCat("http://m", place, ":2380"); }

SimMember*& RunningMember() {
  static SimMember* running = nullptr;
  return running;
}

history::Pair SimMember::Told(const kv::EncodedKeyValue& encoded) const {
  kv::KeyValueView view;
  PINTLE_CHECK(kv::ParseKeyValue(*encoded, view), "a pair that is none");
  return {changed_values_.Right(std::string(view.value)), view.mod_revision, view.create_revision,
          view.version};
}

Revisions SimMember::Told(const watch::Batch& batch) const {
  Revisions revisions;
  for (const watch::Delivered& delivered : batch.events) {
    const kv::Event& event = *delivered.event;
    kv::KeyValueView pair;
    PINTLE_CHECK(kv::ParseKeyValue(*event.kv, pair), "an event without a pair");
    if (revisions.list.empty() || revisions.list.back().revision != event.revision.main) {
      revisions.list.push_back({event.revision.main, {}});
    }
    history::Change change{.key = std::string(pair.key)};
    change.deleted = event.type == kv::EventType::kDelete;
    if (!change.deleted) {
      change.value = changed_values_.Right(std::string(pair.value));
      change.create_revision = pair.create_revision;
      change.version = pair.version;
    }
    revisions.list.back().changes.push_back(std::move(change));
  }
  return revisions;
}

SimMember::SimMember(Place place, const Settings& settings, EventQueue& events,
                     VirtualNetwork& network, Hooks hooks, Start start)
    : place_(place),
      settings_(settings),
      events_(events),
      network_(network),
      hooks_(std::move(hooks)),
      start_(std::move(start)),
      random_(settings.seed * 1000 + place + 1),
      disk_(random_.Next()),
      changed_values_(place),
      clock_(events, absl::Hours(static_cast<int64_t>(random_.Below(1000))),
             RateOf(random_, settings.clock_drift)),
      rate_(RateOf(random_, settings.clock_drift)) {
  PINTLE_CHECK(disk_.MakeFolder("/disk").ok(), "the disk is empty");
  if (settings_.damages() || settings_.unlimited_damage) disk_.RememberWrites();
}

SimMember::~SimMember() {
  if (member_ != nullptr) Kill(/*power=*/false);
}

MemberOptions SimMember::Options() {
  MemberOptions options;
  server::etcd::ApplyKubernetesSpacePolicy(options);
  options.cluster_id = 1;
  options.member_id = id_.value();
  for (size_t i = 0; i < settings_.members && !start_.joins; ++i) {
    options.members.push_back({.id = i + 1, .peer_urls = {UrlOf(i)}});
  }
  for (size_t i = 0; i < settings_.members; ++i) options.founders.push_back(i + 1);
  options.peer_urls = {advertised_url_.empty() ? start_.url : advertised_url_};
  options.name = name_;
  options.avoid_leadership = settings_.AvoidsLeadership(place_);
  options.force_new_cluster = options.raise_revision = std::exchange(recovers_, false);
  options.data_dir = kDataDir;
  options.wal.prepare_inline = true;
  if (!settings_.has_default_options) ScaleDown(settings_, options);
  if (settings_.archives)
    options.archive_feed = archive_feed_ = std::make_shared<server::replica::ArchiveFeed>();
  return options;
}

absl::StatusOr<std::optional<server::replica::MemberList>> SimMember::AskMembers() {
  if (!start_.joins) return std::nullopt;
  const server::replica::JoinAnswers answers = AskPeers();
  if (answers.newest() == nullptr) return absl::UnavailableError("nobody says who is there");
  joined_with_ = answers.newest()->list.members;
  return answers.newest()->list;
}

absl::StatusOr<std::unique_ptr<kv::Backend>> SimMember::OpenBackend(const std::string& folder) {
  CountRemovedSegmentsAsLost(disk_, folder);
  server::storage::SegmentStoreOptions options{
      .directory = folder, .files = &disk_, .flush_on_close = false};
  if (!settings_.has_default_options) {
    options.segment_bytes = settings_.store_segment_bytes;
    options.max_open_files = 16;
    options.min_manifest_growth_bytes = 16384;
  }
  auto backend = server::storage::SegmentStore::Open(options);
  // What a crash alone leaves behind can be opened.
  if (!frozen_ && absl::IsDataLoss(backend.status()) && !Excuses(backend.status())) {
    hooks_.broken(absl::StrCat("member ", place_, " finds damage that nobody has done: ",
                               std::string(backend.status().message())));
  }
  if (!backend.ok()) return backend.status();
  if (settings_.change_value_every == absl::InfiniteDuration()) return *std::move(backend);
  return changed_values_.Wrap(*std::move(backend));
}

template <typename Step>
void SimMember::Run(Step step) {
  SimMember* const before = std::exchange(RunningMember(), this);
  step();
  RunningMember() = before;
  if (frozen_ && member_ != nullptr && before != this) Kill(/*power=*/true);
}

// Not in the middle of its own step.
void SimMember::MustStop(Refusal refusal, const std::string&) {
  if (frozen_) return;
  events_.After(absl::ZeroDuration(), [this, refusal, incarnation = incarnation_] {
    if (incarnation != incarnation_ || !up()) return;
    Kill(/*power=*/false);
    hooks_.refused(*this, refusal);
  });
}

bool SimMember::has_data() {
  const std::string identity = absl::StrCat(kDataDir, "/member/identity");
  return disk_.Exists(identity) || disk_.Exists(identity + ".copy");
}

server::replica::JoinAnswers SimMember::AskPeers() {
  server::replica::JoinAnswers answers;
  for (const std::string& url : hooks_.urls()) {
    if (auto facts = network_.AskMembers(place_, url).facts) answers.Add(*std::move(facts));
  }
  return answers;
}

// A used data-dir says it; else the members that are asked do. A refusal may still be that of
// another member, which had this URL before: whoever is not wiped asks again later.
bool SimMember::KnowsWhoItIs() {
  if (!start_.joins || has_data()) return true;
  const absl::StatusOr<uint64_t> self = AskPeers().JoinAs({start_.url});
  if (self.ok()) return *self == id().value();
  if (!absl::IsFailedPrecondition(self.status())) return false;
  hooks_.event(*this, std::string(self.status().message()));
  if (wiped_) hooks_.refused(*this, Refusal::kOtherDataDir);
  return false;
}

void SimMember::Wipe() {
  if (member_ != nullptr) Kill(/*power=*/true);
  PINTLE_CHECK(disk_.RemoveFolder(kDataDir).ok(), "a folder that cannot be removed");
  wiped_ = true;
}

void SimMember::LoadImage(const Image& image) {
  if (member_ != nullptr) Kill(/*power=*/true);
  disk_.Load(image.disk);
  id_ = image.id;
  name_ = image.name;
  start_.joins = image.joins;
  // The files may be newer than the old release that some first starts imitate.
  incarnation_ = std::max<uint64_t>(incarnation_, 1);
}

void SimMember::DropStore() {
  if (member_ != nullptr) Kill(/*power=*/false);
  const std::string folder = absl::StrCat(kDataDir, "/member");
  for (const std::string& name : disk_.List(folder).value_or(std::vector<std::string>())) {
    if (!name.starts_with("store-")) continue;
    PINTLE_CHECK(disk_.RemoveFolder(absl::StrCat(folder, "/", name)).ok(), "it was there");
  }
}

absl::StatusOr<std::string> SimMember::Backup() {
  server::backup::EtcdExport database(
      member_->store().NewSnapshot(),
      server::backup::BackupOrigin{.time = clock_.WallTime(), .cluster_id = 1});
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(more, database.Measure());
  }
  for (std::string file;;) {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, database.Next());
    if (bytes.empty()) return file;
    file += bytes;
  }
}

absl::Status SimMember::Restore(const std::string& backup, const std::vector<Place>& members) {
  constexpr char kFile[] = "/disk/backup.db";
  PINTLE_RETURN_IF_ERROR(disk_.RemoveFolder(kDataDir));
  PINTLE_RETURN_IF_ERROR(server::storage::WriteDurably(disk_, kFile, backup));
  const server::backup::Progress quiet = [](auto...) {};
  PINTLE_ASSIGN_OR_RETURN(
      const auto snapshot,
      server::backup::EtcdSnapshot::Open(disk_, kFile, server::backup::HashCheck::kSkipped, quiet));
  server::backup::RestoreOptions options{.data_dir = kDataDir,
                                         .cluster_id = 1,
                                         .member_id = id().value(),
                                         .data_dir_id = {random_.Next(), random_.Next()},
                                         .raise_revision = true};
  for (const Place place : members)
    options.members.push_back({.id = place + 1, .peer_urls = {UrlOf(place)}});
  return server::backup::Restore(disk_, *snapshot, options, quiet).status();
}

absl::Status SimMember::Resume() {
  PINTLE_ASSIGN_OR_RETURN(const auto fork, server::replica::ReadFork(disk_, kDataDir));
  if (!fork) return absl::NotFoundError("the member has not yielded");
  return WriteFork(disk_, kDataDir, Resumed(*fork));
}

void SimMember::DropIndexFiles() {
  const std::string member = absl::StrCat(kDataDir, "/member");
  const auto names_in = [this](const std::string& folder) {
    return disk_.List(folder).value_or(std::vector<std::string>());
  };
  for (const std::string& store : names_in(member)) {
    const std::string folder = absl::StrCat(member, "/", store);
    for (const std::string& name : names_in(folder)) {
      if (name.starts_with("index")) disk_.Remove(absl::StrCat(folder, "/", name)).IgnoreError();
    }
  }
}

void SimMember::LookForChangedValues() {
  if (changed_values_.any()) changed_values_.LookAt(*member_->store().NewSnapshot());
}

void SimMember::Boot() {
  if (member_ != nullptr) Kill(/*power=*/true);  // it froze outside of a step
  if (!KnowsWhoItIs()) return;
  if (random_.Below(3) == 0) DropIndexFiles();
  ++incarnation_;
  frozen_ = false;
  applied_.clear();
  write_planned_ = apply_planned_ = store_planned_ = snapshots_planned_ = false;
  turn_planned_ = due_planned_ = false;
  paused_until_ = stalled_until_ = absl::ZeroDuration();
  Run([this] {
    transport_ = network_.MakeTransport(place_, id_, {start_.url});
    auto member = Member::Open(Options(), {.files = disk_,
                                           .clock = clock_,
                                           .random = random_,
                                           .transport = *transport_,
                                           .host = *this});
    if (frozen_) {  // crashed while it started
      if (member.ok()) member_ = *std::move(member);
      return;
    }
    // The disk failed or is full, or nobody answers: the process ends, and tries again.
    if (absl::IsInternal(member.status()) || absl::IsResourceExhausted(member.status()) ||
        absl::IsUnavailable(member.status()) ||
        (settings_.unlimited_damage && absl::IsDataLoss(member.status()))) {
      Freeze(std::string(member.status().message()));
      return;
    }
    if (absl::IsFailedPrecondition(member.status())) {  // it finds that it has been removed
      hooks_.event(*this, std::string(member.status().message()));
      events_.After(absl::ZeroDuration(), [this] { hooks_.refused(*this, Refusal::kRemoved); });
      return;
    }
    if (!member.ok()) {
      hooks_.broken(absl::StrCat("member ", place_,
                                 " does not start: ", std::string(member.status().message())));
      return;
    }
    member_ = *std::move(member);
    hooks_.event(*this, absl::StrCat("starts at revision ", member_->view()->revision()));
    hooks_.booted(*this);
    member_->log_writer().SetObserver([this](const server::replica::PersistJob& write) {
      if (!frozen_) hooks_.written(*this, write);
    });
    // Apply is quick, and done at once, or always has to wait for its thread.
    member_->apply_worker().SetQuickHere(random_.Below(2) == 0);
    member_->apply_worker().SetObserver([this](std::span<const raft::Entry> entries) {
      if (!frozen_) applied_.insert(applied_.end(), entries.begin(), entries.end());
    });
    member_->installer().SetRestoreObserver([this](const raft::SnapshotMeta& meta) {
      TellApplied();
      if (!frozen_) hooks_.restored(*this, meta);
    });
    member_->installer().SetRewindObserver([this](raft::Index index) {
      TellApplied();
      if (!frozen_) hooks_.rewound(*this, index);
    });
    LookForChangedValues();
    if (!settings_.unlimited_damage) SubscribeToTruth();
    PullTruth();
    Turn();
  });
  if (member_ == nullptr) {
    if (frozen_) Kill(/*power=*/true);
    return;
  }
  TickLater();
}

bool SimMember::whole() const {
  if (wiped_) return false;
  if (!up()) return was_whole_;
  const server::replica::Replica& replica = member_->replica();
  return replica.node().vote_floor() == raft::EntryId{} && !replica.node().store_behind_log() &&
         !member_->repair_unfinished();
}

server::storage::WalContents SimMember::LogOnDisk() {
  server::storage::WalReader reader({}, /*check_identity=*/false, /*visitor=*/nullptr);
  const std::string folder = absl::StrCat(kDataDir, "/member/log");
  std::map<uint64_t, std::string> segments;
  for (const std::string& name : disk_.List(folder).value_or(std::vector<std::string>())) {
    uint64_t number = 0;
    if (name.ends_with(".wal") && absl::SimpleHexAtoi(name.substr(0, name.size() - 4), &number))
      segments[number] = absl::StrCat(folder, "/", name);
  }
  for (const auto& [number, path] : segments) {
    const std::string bytes = disk_.ReadWhatCanBeRead(path);
    PINTLE_CHECK(reader.Read(number, path, bytes).ok(), "a log of another format");
  }
  return reader.Finish(durable_, std::nullopt);
}

void SimMember::NoteState() {
  if (!up()) return;
  was_whole_ = whole();
  const raft::Index durable(member_->store().durable_sequence().value());
  const raft::Term newest(member_->store().term());
  durable_ = {member_->replica().log().TermAt(durable).value_or(newest), durable};
}

void SimMember::Kill(bool power) {
  NoteState();
  changed_values_.ChangeNext(false);
  frozen_ = true;
  network_.Freeze(place_);
  if (power) disk_.Freeze();
  hooks_.stopping(*this);
  truth_.reset();
  member_.reset();
  transport_.reset();
  if (power) disk_.Reboot();
}

void SimMember::Freeze(const std::string& why) {
  if (frozen_) return;
  hooks_.event(*this, absl::StrCat("dies: ", why));
  NoteState();
  frozen_ = true;
  network_.Freeze(place_);
  disk_.Freeze();
}

void SimMember::Pause(absl::Duration how_long) { paused_until_ = events_.now() + how_long; }
void SimMember::StallDisk(absl::Duration how_long) { stalled_until_ = events_.now() + how_long; }

void SimMember::Later(absl::Duration delay, std::function<void()> action) {
  events_.After(delay, [this, incarnation = incarnation_, action = std::move(action)] {
    if (incarnation != incarnation_ || !up()) return;
    if (paused_until_ > events_.now()) {
      Later(paused_until_ - events_.now(), action);
      return;
    }
    Run(action);
  });
}

void SimMember::Wake() {
  if (std::exchange(turn_planned_, true)) return;
  Later(kHandOver, [this] {
    turn_planned_ = false;
    Turn();
  });
}

void SimMember::WakeWhenDue() {
  const std::optional<absl::Time> due = member_->driver().deadline();
  if (!due || std::exchange(due_planned_, true)) return;
  Later(std::max(*due - clock_.Now(), absl::ZeroDuration()) + kHandOver, [this] {
    due_planned_ = false;
    Turn();
  });
}

void SimMember::TransferLeadership() {
  member_->loop_mailbox().TransferLeadership(raft::kNoMember, [](raft::TransferOutcome) {});
  Wake();
}

void SimMember::TickLater() {
  Later(kTick * rate_, [this] {
    TickLater();
    network_.GreetPeers(place_);
    member_->driver().TakeEvents();
    member_->driver().Tick();
    member_->driver().TickBackground();
    Turn();
  });
}

void SimMember::Turn() {
  member_->driver().TakeEvents();
  member_->driver().DispatchAll();
  PullTruth();
  if (!frozen_) LookForChangedValues();
  if (!frozen_) hooks_.turned(*this);
  TellApplied();
  if (!member_->log_writer().queue().empty()) WriteLater();
  if (!member_->apply_worker().queue().empty()) ApplyLater();
  if (!member_->store_writer().queue().empty()) StoreLater();
  WakeWhenDue();
  if (!member_->snapshots().queue().empty()) MoveSnapshotsLater();
}

// Once it is known what this turn has committed.
void SimMember::TellApplied() {
  const std::vector<raft::Entry> applied = std::exchange(applied_, {});
  if (!frozen_ && !applied.empty()) hooks_.applied(*this, applied);
}

void SimMember::MoveSnapshotsLater() {
  if (std::exchange(snapshots_planned_, true)) return;
  Later(random_.Latency(settings_.usual_apply), [this] {
    snapshots_planned_ = false;
    member_->snapshots().Step();
    Turn();
  });
}

void SimMember::WriteLater() {
  if (std::exchange(write_planned_, true)) return;
  const absl::Duration stall = std::max(stalled_until_ - events_.now(), absl::ZeroDuration());
  Later(stall + random_.Latency(settings_.usual_sync), [this] { DoWrite(); });
}

void SimMember::DoWrite() {
  if (disk_hangs_) return Later(kTick, [this] { DoWrite(); });
  write_planned_ = false;
  member_->log_writer().Step();
  if (member_->log_writer().waits_for_room()) {
    write_planned_ = true;
    Later(absl::Milliseconds(500), [this] { DoWrite(); });
  }
  Turn();
}

void SimMember::ApplyLater() {
  if (std::exchange(apply_planned_, true)) return;
  Later(random_.Latency(settings_.usual_apply), [this] { DoApply(); });
}

void SimMember::DoApply() {
  apply_planned_ = false;
  const bool more = member_->apply_worker().Step();
  PullTruth();
  if (more) ApplyLater();
  Turn();
}

void SimMember::StoreLater() {
  if (std::exchange(store_planned_, true)) return;
  const absl::Duration stall = std::max(stalled_until_ - events_.now(), absl::ZeroDuration());
  Later(stall + random_.Latency(settings_.usual_apply), [this] { DoStore(); });
}

void SimMember::DoStore() {
  if (disk_hangs_) return Later(kTick, [this] { DoStore(); });
  store_planned_ = false;
  member_->store_writer().Step();
  if (member_->store_writer().waits_for_room()) {
    store_planned_ = true;
    Later(absl::Milliseconds(500), [this] { DoStore(); });
  }
  Turn();
}

// From the first revision that is still there: what the disk holds must be the truth, too.
void SimMember::SubscribeToTruth() {
  truth_source_ = absl::StrCat("member ", place_, " since boot ", incarnation_, ", subscription ",
                               ++truth_subscriptions_);
  int64_t revision = 0;
  truth_ = member_->hub().Subscribe(
      {.range = AllKeys(),
       .start_revision = std::max<int64_t>(member_->view()->compact_revision(), 1) + 1},
      [] {}, revision);
}

void SimMember::PullTruth() {
  while (truth_ != nullptr) {
    const watch::Batch batch = truth_->Next(size_t{1} << 20);
    if (frozen_) return;
    truth_waits_ = !batch.error.ok();
    if (truth_waits_) {  // a store that cannot be read is made anew, and told from there on
      if (!Excuses(batch.error)) hooks_.broken(std::string(batch.error.message()));
      SubscribeToTruth();
      return;
    }
    if (batch.compacted) {  // by the very batch that brought the events
      SubscribeToTruth();
      continue;
    }
    for (const Revisions::One& one : Told(batch).list) {
      hooks_.learned(truth_source_, one.revision, one.changes);
    }
    if (!batch.more) return;
  }
}

}  // namespace pintle::sim
