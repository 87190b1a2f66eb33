#include "server/takeover/replayed_member.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "server/conversion/leveldb_store.h"
#include "server/replica/member/replica_node.h"
#include "server/storage/overlay_file_system.h"

namespace pintle::server::takeover {

// A world without peers, in which nothing reaches the disk.
class ReplayedMember::Isolation final : public replica::MemberHost, public replica::PeerTransport {
 public:
  explicit Isolation(storage::FileSystem& files) : files_(files) {}

  replica::MemberEnvironment environment() {
    return {.files = files_, .clock = clock_, .random = random_, .transport = *this, .host = *this};
  }

  // A converted store would have to fit in memory.
  absl::Status UpgradeStore(storage::DataDir&) override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenBackend(const std::string& folder) override {
    return conversion::OpenAnyStore(files_, folder);
  }
  absl::StatusOr<std::optional<replica::MemberList>> AskMembers() override { return std::nullopt; }
  std::optional<replica::PeerPage> PeerPageAt(const replica::LocalMember&,
                                              std::string_view) override {
    return std::nullopt;
  }
  void MustStop(replica::Refusal, const std::string&) override {}
  void AlarmChanged(const kv::AlarmRequest&) override {}
  void CompactionFinished(int64_t, absl::Duration) override {}

  absl::Status Start(replica::PeerSelf, replica::PeerHandler&) override { return absl::OkStatus(); }
  void SetPeers(replica::PeerSet) override {}
  void Stop() override {}
  void Send(std::vector<raft::Message>) override {}
  void Ask(raft::MemberId, replica::PeerQuestion, absl::Duration, AskDone done) override {
    done(absl::UnavailableError("the member is stopped"));
  }
  Stats stats() const override { return {}; }

 private:
  storage::OverlayFileSystem files_;
  replica::SteadyClock clock_;
  replica::SystemRandom random_;
};

ReplayedMember::ReplayedMember(storage::FileSystem& files)
    : isolation_(std::make_unique<Isolation>(files)) {}

ReplayedMember::~ReplayedMember() = default;

absl::StatusOr<std::unique_ptr<ReplayedMember>> ReplayedMember::Open(
    storage::FileSystem& files, const Place& own, const storage::WalIdentity& identity) {
  std::unique_ptr<ReplayedMember> replayed(new ReplayedMember(files));
  replica::MemberOptions options;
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
