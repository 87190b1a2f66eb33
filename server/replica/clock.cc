#include "server/replica/clock.h"

#include <string>

#include "base/small_file.h"

namespace pintle::server::replica {

std::string SteadyClock::BootId() const {
  const std::string text = base::ReadOrEmpty("/proc/sys/kernel/random/boot_id");
  return text.substr(0, text.find('\n'));
}

}  // namespace pintle::server::replica
