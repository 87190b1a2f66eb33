// What a member is given: its settings, and everything outside of it that it depends on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/backend.h"
#include "kv/store.h"
#include "raft/config.h"
#include "raft/random.h"
#include "server/replica/archive_feed.h"
#include "server/replica/clock.h"
#include "server/replica/core/log_retention.h"
#include "server/replica/delays.h"
#include "server/replica/feature_level.h"
#include "server/replica/local_member.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/peers/peer_transport.h"
#include "server/storage/data_dir.h"
#include "server/storage/disk_reserve.h"
#include "server/storage/log/wal.h"

namespace pintle::server::replica {

class WriteFilter;
struct WriteFilterDependencies;

// Both zero: never. At most one of them is set.
struct AutoCompactorOptions {
  absl::Duration period;
  int64_t revisions = 0;
};

struct IndexKeeperOptions {
  int64_t least_keys = 100'000;  // fewer are read in no time
  absl::Duration look_every = absl::Seconds(5);
  absl::Duration longest_wait = absl::Minutes(10);  // for a calm moment
};

// The defaults are those of a member that is started without flags.
struct MemberOptions {
  // What is under way, the segment that the store has yet to write and the last of the log have to
  // find room.
  static constexpr uint64_t kLeastRoomBytes = uint64_t{16} << 20;

  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  // Who the cluster begins with, this member among them; with ids and peer URLs. Empty: this member
  // joins a cluster, whose leader tells it everything.
  std::vector<ClusterMember> members;
  // The IDs of the initial members, if the cluster may have been founded on empty data directories
  // (timelines/refounding.h).
  std::vector<uint64_t> founders;
  uint64_t token = 0;  // of its settings (membership/member_ids.h)
  // Gets the members at the start and after each change, on the apply thread. May be null.
  std::function<void(const std::vector<ClusterMember>&)> note_members;
  std::vector<std::string> peer_urls;  // this member's, until it knows better
  // What this member tells the others about itself.
  std::string name;
  std::vector<std::string> client_urls;

  std::string data_dir;
  std::string wal_dir;  // where the log lies; empty: in the data-dir (log_place.h)
  uint32_t feature_level = kFeatureLevel;  // the highest that this member knows
  // How long an upgraded cluster runs before its level rises (workers/level_keeper.h).
  absl::Duration rollback_window = absl::Hours(24);
  bool strict_reconfig_check = true;
  bool avoid_leadership = false;  // workers/succession.h
  int64_t max_learners = 1;
  // The others are lost for good: this member goes on alone, with what it has. They must never be
  // started again with their data. Once: a flag that is still there at the next start does nothing.
  bool force_new_cluster = false;
  bool raise_revision = false;  // with force_new_cluster (timeline.h)
  // Until Member::Activate, it neither talks to peers nor campaigns: another program still has its
  // member ID, and the owner passes that program's log to LoopMailbox::Receive.
  bool standby = false;
  int64_t heartbeat_interval_ms = 100;
  int64_t election_timeout_ms = 1000;
  size_t max_request_bytes = 1572864;
  size_t max_pending_requests = 5000;
  absl::Duration auth_token_ttl = absl::Minutes(5);  // of simple tokens, from their last use
  // How often what is left of a long lease is written down (lessor.h).
  absl::Duration lease_checkpoint_interval = absl::Minutes(5);
  int64_t quota_bytes = int64_t{2} << 30;         // of the store (quota.h); 0: none
  std::map<std::string, int64_t> prefix_budgets;  // in bytes (space/space_sharing.h)
  // Null: only the quota and the budgets reject writes (space/write_filter.h).
  std::function<std::unique_ptr<WriteFilter>(const WriteFilterDependencies&)> make_write_filter;
  // What a client writes whenever it compacts the store (space/early_compactor.h); empty: none
  // does.
  std::string compaction_claim_key;
  // Compactions that the leader proposes by itself.
  AutoCompactorOptions auto_compaction;
  // How often the leader has everybody's content checked (content_check.h).
  absl::Duration content_check_interval = absl::Hours(4);
  // How often the member reads its own store's files through (damage/scrubber.h).
  absl::Duration scrub_interval = absl::Hours(12);
  // With less free the disk counts as full, before anything fails (room_watch.h). 0: free space is
  // not watched, and the log is not trimmed to gain any.
  uint64_t least_room_bytes = kLeastRoomBytes;
  // Sized by the member, and shared with the backends of MemberHost::OpenBackend; may be null.
  std::shared_ptr<storage::DiskReserve> reserve;
  uint64_t min_garbage_bytes = uint64_t{1} << 20;  // defragmenter.h
  std::shared_ptr<ArchiveFeed> archive_feed;       // null: there is no archive
  std::shared_ptr<Delays> delays = std::make_shared<Delays>();
  // While the current and the next segment fill, the store and the reserve grow as well.
  storage::WalOptions wal{
      .keep_free_bytes = 2 * kLeastRoomBytes + 3 * storage::WalOptions().largest_segment_bytes,
      .segment_slack_bytes = 16 * storage::WalOptions().sector_bytes};
  LogRetention retention;
  kv::StoreOptions store;
  IndexKeeperOptions index;
  watch::HubOptions hub;

  // For a member that takes no writes from clients: it has no quota, and keeps no space free.
  void IgnoreSpace() {
    quota_bytes = 0;
    least_room_bytes = wal.keep_free_bytes = wal.segment_slack_bytes = 0;
  }

  raft::MemberId self() const { return raft::MemberId(member_id); }
  absl::Duration heartbeat_interval() const { return absl::Milliseconds(heartbeat_interval_ms); }
  absl::Duration election_timeout() const { return absl::Milliseconds(election_timeout_ms); }
  // As in etcd.
  absl::Duration request_timeout() const { return absl::Seconds(5) + 2 * election_timeout(); }
};

// InvalidArgument, with a message for the operator, if Raft cannot work with the options.
absl::StatusOr<raft::Config> RaftConfigOf(const MemberOptions& options);

// The process that runs the member. Any thread.
class MemberHost {
 public:
  virtual ~MemberHost() = default;

  // Before the store is first opened: converts one that an earlier release wrote. DATA_LOSS: that
  // store is corrupt.
  virtual absl::Status UpgradeStore(storage::DataDir& dir) = 0;
  // Opens the store's backend in that directory.
  virtual absl::StatusOr<std::unique_ptr<kv::Backend>> OpenBackend(const std::string& folder) = 0;
  // Asks the other members for the member list, if neither the log nor the options have one. An
  // error stops the start. nullopt: wait until a peer connects.
  virtual absl::StatusOr<std::optional<MemberList>> AskMembers() = 0;
  // The response to an HTTP request on the peer port.
  virtual std::optional<PeerPage> PeerPageAt(const LocalMember& member, std::string_view path) = 0;
  // The response to a peer's Member::AskActivity. Empty: there is none.
  virtual std::string ActivityReport() { return ""; }
  // A run of entries that no client of this member waits for took more than Delays::slow_apply.
  virtual void AppliedSlowly(std::string_view /*operation*/, absl::Duration /*took*/) {}
  // The member was removed, or came back without its data. May be called more than once.
  virtual void MustStop(Refusal reason, const std::string& message) = 0;
  virtual void AlarmChanged(const kv::AlarmRequest& request) = 0;
  // Everything below the revision has been deleted.
  virtual void CompactionFinished(int64_t revision, absl::Duration took) = 0;
};

// A member has no other source of I/O, time or randomness. All of these outlive it.
struct MemberEnvironment {
  storage::FileSystem& files;
  const Clock& clock;
  raft::Random& random;
  PeerTransport& transport;
  MemberHost& host;
};

}  // namespace pintle::server::replica
