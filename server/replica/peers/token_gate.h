// TokenGate: what the peer port does for a machine that has a join token and no certificate. Such a
// connection gets one response, and nothing is read from it (docs/decisions/0043-joining.md).
//
// Called on the transport's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace pintle::server::replica {

class TokenGate {
 public:
  virtual ~TokenGate() = default;

  // During the handshake, for anybody. nullopt: no such token is valid.
  virtual std::optional<std::string> SecretOf(std::string_view id) = 0;
  // The client has proved that it knows this token. `send` may be called later and from any thread
  // of the member, or never.
  virtual void Respond(const std::string& id, std::function<void(std::string)> send) = 0;
};

}  // namespace pintle::server::replica
