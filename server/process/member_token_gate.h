// MemberTokenGate: gives a machine with a valid join token the cluster's keyring, this member's
// configuration file, and the files beside it that the settings name, except its own certificates.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/process/config/config.h"
#include "server/process/keyring/keyring.h"
#include "server/replica/local_member.h"
#include "server/replica/peers/token_gate.h"

namespace pintle::server {

class MemberTokenGate final : public replica::TokenGate,
                              public std::enable_shared_from_this<MemberTokenGate> {
 public:
  MemberTokenGate(Config config, keyring::Keyring keyring)
      : config_(std::move(config)), keyring_(std::move(keyring)) {}

  // Until then, it knows no token. The member must outlive the transport's calls.
  void Attach(replica::LocalMember& member) { member_ = &member; }

  std::optional<std::string> SecretOf(std::string_view id) override;
  void Respond(const std::string& id, std::function<void(std::string)> send) override;

 private:
  const Config config_;
  const keyring::Keyring keyring_;
  std::atomic<replica::LocalMember*> member_ = nullptr;
};

}  // namespace pintle::server
