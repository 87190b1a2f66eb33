#include "server/takeover/replayed_member.h"

#include <string>
#include <utility>

#include "base/status_macros.h"
#include "server/conversion/leveldb_store.h"
#include "server/replica/member/replica_node.h"
#include "server/storage/layout.h"
#include "server/storage/overlay_file_system.h"
#include "server/takeover/isolation.h"

namespace pintle::server::takeover {

// Nothing reaches the disk.
struct ReplayedMember::Isolation {
  explicit Isolation(storage::FileSystem& below) : files(below) {}

  replica::MemberEnvironment environment() {
    return {.files = files, .clock = clock, .random = random, .transport = peers, .host = host};
  }

  storage::OverlayFileSystem files;
  replica::SteadyClock clock;
  replica::SystemRandom random;
  NoPeers peers;
  IsolatedHost host{
      [this](const std::string& folder) { return conversion::OpenAnyStore(files, folder); }};
};

ReplayedMember::ReplayedMember(storage::FileSystem& files)
    : isolation_(std::make_unique<Isolation>(files)) {}

ReplayedMember::~ReplayedMember() = default;

absl::StatusOr<std::unique_ptr<ReplayedMember>> ReplayedMember::Open(
    storage::FileSystem& files, const Place& own, const storage::WalIdentity& identity,
    Extent extent) {
  std::unique_ptr<ReplayedMember> replayed(new ReplayedMember(files));
  storage::FileSystem& overlay = replayed->isolation_->files;
  for (const std::string& note :
       {replica::MeetingPath(own.data_dir), own.data_dir + storage::kForcedPath}) {
    if (overlay.Exists(note)) PINTLE_RETURN_IF_ERROR(overlay.Remove(note));
  }
  replica::MemberOptions options;
  options.force_new_cluster = extent == Extent::kWholeLog;
  options.cluster_id = identity.cluster_id;
  options.member_id = identity.member_id;
  options.data_dir = own.data_dir;
  options.wal_dir = own.wal_dir;
  options.wal.prepare_inline = true;
  options.store.value_cache_bytes = size_t{1} << 20;
  PINTLE_ASSIGN_OR_RETURN(
      replayed->member_,
      replica::Member::Open(std::move(options), replayed->isolation_->environment()));
  // Without ticks it proposes nothing. A sole voter elects itself, which commits its whole log.
  replica::Member& member = *replayed->member_;
  for (bool more = true; more;) {
    const uint64_t applied = member.status().applied_index;
    member.driver().TakeEvents();
    member.driver().DispatchAll();
    member.log_writer().Step();
    member.store_writer().Step();
    member.apply_worker().Step(/*compact=*/false);
    more = !member.driver().events().empty() || member.status().applied_index != applied;
  }
  return replayed;
}

}  // namespace pintle::server::takeover
