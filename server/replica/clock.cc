#include "server/replica/clock.h"

#include <fstream>
#include <string>

namespace pintle::server::replica {

std::string SteadyClock::BootId() const {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id;
}

}  // namespace pintle::server::replica
