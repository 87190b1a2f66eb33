#include "net/tls/blocking_handshake.h"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <string>

namespace pintle::net {

absl::Status BlockingHandshake(std::unique_ptr<TlsConnection> side, int socket) {
  constexpr timeval kTimeout{.tv_sec = 10, .tv_usec = 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    setsockopt(socket, SOL_SOCKET, option, &kTimeout, sizeof kTimeout);
  if (side != nullptr && SSL_set_fd(side->ssl(), socket) == 1 && SSL_do_handshake(side->ssl()) == 1)
    return absl::OkStatus();
  const std::string error = TakeTlsError();
  shutdown(socket, SHUT_WR);
  const bool has_refused = side != nullptr && !side->refusal().empty();
  return absl::UnavailableError(has_refused ? side->refusal() : error);
}

}  // namespace pintle::net
