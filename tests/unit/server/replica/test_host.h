// A MemberHost whose store and member list the test chooses.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "kv/record/memory_backend.h"
#include "server/replica/core/member_options.h"

namespace pintle::server::replica {

class TestHost final : public MemberHost {
 public:
  using Backend = absl::StatusOr<std::unique_ptr<kv::Backend>>;

  absl::Status UpgradeStore(storage::DataDir&) override { return absl::OkStatus(); }
  Backend OpenBackend(const std::string& folder) override { return open_backend(folder); }
  absl::StatusOr<std::optional<MemberList>> AskMembers() override { return members; }
  std::optional<PeerPage> PeerPageAt(const LocalMember&, std::string_view) override {
    return std::nullopt;
  }
  void MustStop(Refusal, const std::string&) override { must_stop = true; }
  void AlarmChanged(const kv::AlarmRequest&) override {}
  void CompactionFinished(int64_t, absl::Duration) override {}

  // By default the store is empty at every start.
  std::function<Backend(const std::string& folder)> open_backend = [](const std::string&) {
    return std::make_unique<kv::MemoryBackend>();
  };
  absl::StatusOr<std::optional<MemberList>> members = std::optional<MemberList>();
  bool must_stop = false;
};

}  // namespace pintle::server::replica
