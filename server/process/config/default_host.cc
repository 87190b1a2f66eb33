#include "server/process/config/default_host.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <sstream>

#include "base/small_file.h"

namespace pintle::server {
namespace {

std::string AddressOf(const std::string& interface) {
  ifaddrs* all = nullptr;
  if (interface.empty() || getifaddrs(&all) != 0) return {};
  std::string found;
  for (const ifaddrs* each = all; each != nullptr && found.empty(); each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET) continue;
    if (interface != each->ifa_name) continue;
    char text[INET_ADDRSTRLEN];
    const auto* address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
    if (inet_ntop(AF_INET, &address->sin_addr, text, sizeof text) != nullptr) found = text;
  }
  freeifaddrs(all);
  return found;
}

}  // namespace

std::string DefaultHost() {
  return AddressOf(DefaultInterface(base::ReadOrEmpty("/proc/net/route")));
}

// Iface Destination Gateway Flags RefCnt Use Metric Mask …
std::string DefaultInterface(std::string_view routes) {
  std::istringstream lines{std::string(routes)};
  std::string found;
  uint64_t lowest = UINT64_MAX;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string interface;
    std::string destination;
    std::string other;
    uint64_t metric = 0;
    std::string mask;
    fields >> interface >> destination >> other >> other >> other >> other >> metric >> mask;
    if (!fields || destination != "00000000" || mask != "00000000" || metric >= lowest) continue;
    lowest = metric;
    found = interface;
  }
  return found;
}

}  // namespace pintle::server
