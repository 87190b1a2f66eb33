// ProcessHost: what the process provides to its member: the store, the log, the peer port's pages,
// and the way to stop. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "server/process/config/config.h"
#include "server/process/own_facts.h"
#include "server/process/startup/membership.h"
#include "server/replica/core/member_options.h"

namespace pintle::server {

class ProcessHost final : public replica::MemberHost {
 public:
  using Stop = std::function<void(replica::Refusal, const std::string& message)>;
  struct Dependencies {
    Config config;
    std::shared_ptr<net::TlsPolicy> peer_tls;
    std::shared_ptr<storage::DiskReserve> reserve;
    std::shared_ptr<OwnFacts> facts;
    int max_open_store_files;
    Wait wait;
    Stop stop;
    std::function<std::string()> activity_report;
  };
  explicit ProcessHost(Dependencies dependencies) : deps_(std::move(dependencies)) {}

  absl::Status UpgradeStore(storage::DataDir& dir) override;
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenBackend(const std::string& folder) override;
  absl::StatusOr<std::optional<replica::MemberList>> AskMembers() override;
  std::optional<replica::PeerPage> PeerPageAt(const replica::LocalMember& member,
                                              std::string_view path) override;
  std::string ActivityReport() override { return deps_.activity_report(); }
  void AppliedSlowly(std::string_view operation, absl::Duration took) override;
  void MustStop(replica::Refusal reason, const std::string& message) override;
  void AlarmChanged(const kv::AlarmRequest& request) override;
  void CompactionFinished(int64_t revision, absl::Duration took) override;

 private:
  const Dependencies deps_;
};

}  // namespace pintle::server
