#include "server/cli/host/local_address.h"

#include <netdb.h>
#include <sys/socket.h>

#include <array>

#include "absl/functional/function_ref.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {
namespace {

// Whether `attempt` succeeds for one of the host's addresses, each with a new UDP socket.
bool AnyAddressOf(const std::string& host, const char* port,
                  absl::FunctionRef<bool(int socket, const addrinfo&)> attempt) {
  const addrinfo hints{.ai_socktype = SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), port, &hints, &found) != 0) return false;
  bool succeeded = false;
  for (const addrinfo* each = found; each != nullptr && !succeeded; each = each->ai_next) {
    const storage::Descriptor probe(socket(each->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    succeeded = attempt(probe.get(), *each);
  }
  freeaddrinfo(found);
  return succeeded;
}

}  // namespace

bool IsLocalAddress(const std::string& host) {
  return AnyAddressOf(host, "0", [](int socket, const addrinfo& address) {
    return bind(socket, address.ai_addr, address.ai_addrlen) == 0;
  });
}

std::string AddressToward(const std::string& host) {
  std::array<char, NI_MAXHOST> text{};
  AnyAddressOf(host, "2380", [&text](int socket, const addrinfo& address) {
    sockaddr_storage storage{};
    auto* const own = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    return connect(socket, address.ai_addr, address.ai_addrlen) == 0 &&
           getsockname(socket, own, &size) == 0 &&
           getnameinfo(own, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0;
  });
  return text.data();
}

}  // namespace pintle::server::cli
