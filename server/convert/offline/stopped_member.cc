#include "server/convert/offline/stopped_member.h"

#include <string>
#include <utility>

#include "base/advice.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/convert/offline/isolation.h"
#include "server/replica/member/member.h"
#include "server/replica/member/replica_node.h"

namespace pintle::server::offline {

struct StoppedMember::Replayed {
  explicit Replayed(storage::FileSystem& below) : files(below) {}

  replica::MemberEnvironment environment() {
    return {.files = files, .clock = clock, .random = random, .transport = peers, .host = host};
  }

  storage::OverlayFileSystem files;
  replica::SteadyClock clock;
  replica::SystemRandom random;
  NoPeers peers;
  IsolatedHost host{
      [this](const std::string& folder) { return conversion::OpenAnyStore(files, folder); }};
  std::unique_ptr<replica::Member> member;
  bool is_recovered = false;
};

StoppedMember::StoppedMember(storage::FileSystem& disk) : files_(disk) {}
StoppedMember::~StoppedMember() = default;

absl::StatusOr<std::unique_ptr<StoppedMember>> StoppedMember::Open(const storage::Place& given) {
  static storage::FileSystem& disk = *storage::MakePosixFileSystem().release();
  return Open(disk, given);
}

absl::StatusOr<std::unique_ptr<StoppedMember>> StoppedMember::Open(storage::FileSystem& disk,
                                                                   const storage::Place& given) {
  std::unique_ptr<StoppedMember> member(new StoppedMember(disk));
  storage::FileSystem& files = member->files_;
  member->layout_ = storage::Locate(files, given);
  PINTLE_RETURN_IF_ERROR(member->layout_.finished);
  const std::string& own_dir = member->layout_.own.data_dir;
  const auto identity = storage::IdentityIn(files, own_dir);
  if (!identity.ok()) {
    return base::WithAdvice(
        absl::FailedPreconditionError("found no member's data in " + given.data_dir + ": " +
                                      std::string(identity.status().message())),
        "Check the path, and run this command as root or as the member's user.");
  }
  member->identity_ = *identity;
  PINTLE_ASSIGN_OR_RETURN(const storage::Stores stores, storage::StoresIn(files, own_dir));
  member->store_folder_ = stores.active;
  for (const std::string& folder : stores.obsolete) files.Remove(folder).IgnoreError();
  return member;
}

absl::StatusOr<std::string> StoppedMember::Meta(std::string_view name) {
  storage::OverlayFileSystem overlay(files());  // opening a store may write
  PINTLE_ASSIGN_OR_RETURN(const auto store, conversion::OpenAnyStore(overlay, store_folder_));
  return store->Get(kv::ServerKey(name));
}

absl::StatusOr<const replica::Member*> StoppedMember::Replay(Extent extent) {
  replayed_ = std::make_unique<Replayed>(files_);
  const storage::Place& own = layout_.own;
  for (const char* note : {storage::kForkPath, storage::kForcedPath})
    replayed_->files.Remove(own.data_dir + note).IgnoreError();
  replica::MemberOptions options;
  options.force_new_cluster = replayed_->is_recovered = extent == Extent::kWholeLog;
  options.cluster_id = identity_.cluster_id;
  options.member_id = identity_.member_id;
  options.data_dir = own.data_dir;
  // The data may be from before wal-dir was set.
  const bool is_log_inside =
      !files_.Exists(own.data_dir + storage::kLogPlacePath) &&
      storage::LogPlace(files_, own.data_dir + storage::kMemberPath, "").HasSegments();
  if (!is_log_inside) options.wal_dir = own.wal_dir;
  options.IgnoreSpace();
  options.wal.prepare_inline = true;
  options.store.value_cache_bytes = size_t{1} << 20;
  PINTLE_ASSIGN_OR_RETURN(replayed_->member,
                          replica::Member::Open(std::move(options), replayed_->environment()));
  // Without ticks it changes no key. A sole voter elects itself, which commits its whole log, and
  // raises old data to feature level 6 in memory.
  replica::Member& member = *replayed_->member;
  for (bool more = true; more;) {
    const uint64_t applied = member.status().applied_index;
    member.driver().TakeEvents();
    member.driver().DispatchAll();
    member.log_writer().Step();
    member.store_writer().Step();
    member.apply_worker().Step(/*compact=*/false);
    more = !member.driver().events().empty() || member.status().applied_index != applied;
  }
  return &member;
}

replica::EpochChain StoppedMember::ReplayedEpochs() const {
  PINTLE_CHECK(replayed_ != nullptr && replayed_->member != nullptr, "Replay has succeeded");
  replica::EpochChain chain = replayed_->member->epochs();
  for (auto epoch = chain.epochs.rbegin(); epoch != chain.epochs.rend(); ++epoch) {
    if (replayed_->is_recovered && epoch->reason != replica::Epoch::Reason::kElection)
      return chain.Until(epoch->number - 1, epoch->parent_end);
  }
  return chain;
}

}  // namespace pintle::server::offline
