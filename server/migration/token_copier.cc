#include "server/migration/token_copier.h"

#include <algorithm>
#include <string>

#include "server/migration/control_socket.h"
#include "server/takeover/etcd_member.h"

namespace pintle::server::migration {

absl::Status TokenCopier::Copy() {
  constexpr size_t kRequestBytes = size_t{16} << 10;
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status,
                          AskStandby(etcd_.data_dir, {{"do", "status"}}));
  if (!status.contains("auth_revision")) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(ReadLogins());
  // Without a response, the token is neither copied nor forgotten.
  absl::Status asked;
  std::erase_if(logins_, [this, &asked](const auto& login) {
    if (!asked.ok()) return false;
    const absl::StatusOr<bool> accepted = client_.AcceptsToken(login.token);
    asked = accepted.status();
    return accepted.ok() && !*accepted;
  });
  PINTLE_RETURN_IF_ERROR(asked);
  for (auto login = logins_.begin(); login != logins_.end();) {
    nlohmann::json request{{"do", "adopt"}, {"auth_revision", status["auth_revision"]}};
    for (size_t bytes = 0; login != logins_.end() && bytes < kRequestBytes; ++login) {
      request["tokens"][login->token] = login->user;
      bytes += login->token.size() + login->user.size();
    }
    PINTLE_RETURN_IF_ERROR(AskStandby(etcd_.data_dir, request).status());
  }
  return absl::OkStatus();
}

absl::Status TokenCopier::ReadLogins() {
  constexpr auto kRunning = takeover::EtcdWal::Writer::kRunning;
  if (wal_ == nullptr || !wal_->ReadMore(kRunning).ok()) {
    PINTLE_ASSIGN_OR_RETURN(wal_, takeover::EtcdWal::Read(files_, takeover::EtcdWalFolder(etcd_),
                                                          takeover::Unreported, kRunning));
  }
  const raft::Index committed = std::min(wal_->hard_state().commit_index, wal_->last());
  for (next_ = std::max(next_, wal_->first()); next_ <= committed; next_ = next_ + 1) {
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal_->DataOf(next_));
    for (takeover::Login& login : takeover::LoginsIn(next_, data))
      logins_.push_back(std::move(login));
  }
  wal_->DropBefore(committed);
  return absl::OkStatus();
}

}  // namespace pintle::server::migration
