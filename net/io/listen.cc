#include "net/io/listen.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <cstring>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/advice.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "net/io/concat.h"
#include "net/io/dial.h"

namespace pintle::net {
namespace {

struct BindAddress {
  sockaddr_storage bytes{};
  socklen_t size = 0;
  std::string text;  // numeric, for messages

  int family() const { return bytes.ss_family; }
};

std::optional<BindAddress> FindAddress(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV | (host == "localhost" ? 0 : AI_NUMERICHOST);
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    return std::nullopt;
  }
  const addrinfo* chosen = found;
  while (chosen != nullptr && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
  if (chosen == nullptr) chosen = found;
  BindAddress address;
  std::memcpy(&address.bytes, chosen->ai_addr, chosen->ai_addrlen);
  address.size = chosen->ai_addrlen;
  char text[NI_MAXHOST];
  getnameinfo(chosen->ai_addr, chosen->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
  address.text = base::JoinHostPort(text, port);
  freeaddrinfo(found);
  return address;
}

std::string AdviceFor(int error) {
  switch (error) {
    case EADDRINUSE:
      return "another process is listening on this address (see ss -ltnp): stop it, or choose "
             "another port";
    case EADDRNOTAVAIL:
      return "this address is not assigned to this machine (see ip address): use one that is, or "
             "0.0.0.0";
    case EACCES:
      return "ports below 1024 require root: choose another port";
    default:
      return "";
  }
}

absl::Status ListenFailed(const BindAddress& address, std::string_view call) {
  const int error = errno;
  std::string why = std::generic_category().message(error);
  if (!why.empty()) why[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(why[0])));
  return base::WithAdvice(
      absl::FailedPreconditionError(Concat("listen tcp ", address.text, ": ", call, ": ", why)),
      AdviceFor(error));
}

bool IsEveryIpv6(const BindAddress& address) {
  const auto& in6 = reinterpret_cast<const sockaddr_in6&>(address.bytes);
  return address.family() == AF_INET6 &&
         std::memcmp(&in6.sin6_addr, &in6addr_any, sizeof in6addr_any) == 0;
}

absl::Status BindAndListen(int file, const BindAddress& address, bool reuse_port) {
  const int on = 1;
  setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (reuse_port) setsockopt(file, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  if (address.family() == AF_INET6) {  // whatever the machine's own default is
    const int alone = IsEveryIpv6(address) ? 0 : 1;
    setsockopt(file, IPPROTO_IPV6, IPV6_V6ONLY, &alone, sizeof alone);
  }
  if (bind(file, reinterpret_cast<const sockaddr*>(&address.bytes), address.size) != 0) {
    return ListenFailed(address, "bind");
  }
  return listen(file, SOMAXCONN) == 0 ? absl::OkStatus() : ListenFailed(address, "listen");
}

struct InheritedSockets {
  base::Mutex mutex;
  std::vector<int> files ABSL_GUARDED_BY(mutex);
};

InheritedSockets& Inherited() {
  static InheritedSockets sockets;
  return sockets;
}

// -1: there is none.
int TakeInherited(const BindAddress& address) {
  InheritedSockets& inherited = Inherited();
  const base::MutexLock lock(inherited.mutex);
  for (int& file : inherited.files) {
    sockaddr_storage bound{};
    socklen_t size = sizeof bound;
    if (getsockname(file, reinterpret_cast<sockaddr*>(&bound), &size) == 0 &&
        size == address.size && std::memcmp(&bound, &address.bytes, size) == 0)
      return std::exchange(file, -1);
  }
  return -1;
}

absl::StatusOr<ListeningSocket> ListenAt(const BindAddress& address, bool reuse_port) {
  int file = TakeInherited(address);
  if (file < 0) {
    file = socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (file < 0) return ListenFailed(address, "socket");
    if (absl::Status failed = BindAndListen(file, address, reuse_port); !failed.ok()) {
      close(file);
      return failed;
    }
  }
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  getsockname(file, reinterpret_cast<sockaddr*>(&bound), &size);
  const in_port_t port = bound.ss_family == AF_INET6
                             ? reinterpret_cast<const sockaddr_in6&>(bound).sin6_port
                             : reinterpret_cast<const sockaddr_in&>(bound).sin_port;
  return ListeningSocket{.file = file, .family = address.family(), .port = ntohs(port)};
}

}  // namespace

absl::StatusOr<ListeningSocket> ListenTcp(const std::string& host, uint16_t port, bool reuse_port) {
  if (host == "0.0.0.0") {
    if (const auto both = FindAddress("::", port); both.has_value()) {
      absl::StatusOr<ListeningSocket> made = ListenAt(*both, reuse_port);
      if (made.ok()) return made;
    }
  }
  std::optional<BindAddress> address;
  if (host == "localhost" || IsAddressToListenOn(host)) address = FindAddress(host, port);
  if (!address.has_value() && host == "localhost") address = FindAddress("127.0.0.1", port);
  if (!address.has_value()) {
    return absl::InvalidArgumentError(
        Concat("listen tcp: lookup ", host, ": not an address of this machine"));
  }
  return ListenAt(*address, reuse_port);
}

void InheritListeningSocket(int file) {
  InheritedSockets& inherited = Inherited();
  const base::MutexLock lock(inherited.mutex);
  inherited.files.push_back(file);
}

void CloseInheritedSockets() {
  InheritedSockets& inherited = Inherited();
  const base::MutexLock lock(inherited.mutex);
  for (const int file : std::exchange(inherited.files, {})) {
    if (file >= 0) close(file);
  }
}

bool IsAddressToListenOn(const std::string& host) {
  unsigned char bytes[sizeof(in6_addr)];
  return inet_pton(AF_INET, host.c_str(), bytes) == 1 ||
         inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), bytes) == 1;
}

}  // namespace pintle::net
