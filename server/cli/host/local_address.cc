#include "server/cli/host/local_address.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <set>

#include "absl/functional/function_ref.h"
#include "server/process/config/api_urls.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {
namespace {

std::string NumericHost(const sockaddr* address) {
  std::array<char, NI_MAXHOST> text{};
  if (address != nullptr)
    getnameinfo(address, sizeof(sockaddr_in6), text.data(), text.size(), nullptr, 0,
                NI_NUMERICHOST);
  return text.data();
}

bool AnyAddressOf(const std::string& host, absl::FunctionRef<bool(const addrinfo&)> fits) {
  const addrinfo hints{.ai_socktype = SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), "2380", &hints, &found) != 0) return false;
  bool any = false;
  for (const addrinfo* each = found; each != nullptr && !any; each = each->ai_next)
    any = fits(*each);
  freeaddrinfo(found);
  return any;
}

}  // namespace

// A trial bind would accept any address under net.ipv4.ip_nonlocal_bind, which keepalived needs.
bool IsMachineLocal(const std::string& host) {
  Url url;
  url.host = host;
  return IsLoopback(url) || host == "0.0.0.0" || host == "::";
}

bool IsLocalAddress(const std::string& host) {
  std::set<std::string> own = {"0.0.0.0", "::"};
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return false;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next)
    own.insert(NumericHost(each->ifa_addr));
  freeifaddrs(all);
  return AnyAddressOf(host, [&own](const addrinfo& address) {
    const std::string text = NumericHost(address.ai_addr);
    return own.contains(text) || text.starts_with("127.");
  });
}

std::string AddressToward(const std::string& host) {
  std::string source;
  AnyAddressOf(host, [&source](const addrinfo& address) {
    const storage::Descriptor probe(socket(address.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage storage{};
    auto* const own = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    if (connect(probe.get(), address.ai_addr, address.ai_addrlen) == 0 &&
        getsockname(probe.get(), own, &size) == 0)
      source = NumericHost(own);
    return !source.empty();
  });
  return source;
}

}  // namespace pintle::server::cli
