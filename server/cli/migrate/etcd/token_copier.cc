#include "server/cli/migrate/etcd/token_copier.h"

#include <string>

#include "server/convert/takeover/control_socket.h"

namespace pintle::server::cli {

absl::Status TokenCopier::Copy() {
  constexpr size_t kRequestBytes = size_t{16} << 10;
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status,
                          takeover::AskStandby(etcd_.data_dir, {{"do", "status"}}));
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
    PINTLE_RETURN_IF_ERROR(takeover::AskStandby(etcd_.data_dir, request).status());
  }
  return absl::OkStatus();
}

absl::Status TokenCopier::ReadLogins() {
  if (!tail_) {
    PINTLE_ASSIGN_OR_RETURN(tail_, takeover::EtcdTail::Open(files_, etcd_));
  }
  return tail_->Read([this](raft::Index index, std::string_view data) {
    for (takeover::Login& login : takeover::LoginsIn(index, data))
      logins_.push_back(std::move(login));
  });
}

}  // namespace pintle::server::cli
