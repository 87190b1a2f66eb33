// The surroundings of a member that a command opens for itself: it has no peers, and nobody stops
// it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/core/member_options.h"

namespace pintle::server::offline {

class IsolatedHost final : public replica::MemberHost {
 public:
  using Opener = std::function<absl::StatusOr<std::unique_ptr<kv::Backend>>(const std::string&)>;
  explicit IsolatedHost(Opener open) : open_(std::move(open)) {}

  // In an overlay, a converted store would have to fit in memory.
  absl::Status UpgradeStore(storage::DataDir&) override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenBackend(const std::string& folder) override {
    return open_(folder);
  }
  absl::StatusOr<std::optional<replica::MemberList>> AskMembers() override { return std::nullopt; }
  std::optional<replica::PeerPage> PeerPageAt(const replica::LocalMember&,
                                              std::string_view) override {
    return std::nullopt;
  }
  void MustStop(replica::Refusal, const std::string&) override {}
  void AlarmChanged(const kv::AlarmRequest&) override {}
  void CompactionFinished(int64_t, absl::Duration) override {}

 private:
  const Opener open_;
};

class NoPeers final : public replica::PeerTransport {
 public:
  absl::Status Start(replica::PeerSelf, replica::PeerHandler&) override { return absl::OkStatus(); }
  void SetPeers(replica::PeerSet) override {}
  void Stop() override {}
  void Send(std::vector<raft::Message>) override {}
  void Ask(raft::MemberId, const pintlepb::PeerRequest&, absl::Duration, AskDone done) override {
    done(nullptr);
  }
  Stats stats() const override { return {}; }
  std::map<uint64_t, uint32_t> ConnectedLevels() const override { return {}; }
};

}  // namespace pintle::server::offline
