// Progress of long work during a start: it is logged, extends systemd's start timeout, and is
// where a signal ends the work, with CANCELLED. The initial thread.
#pragma once

#include <string>

#include "server/backup/progress.h"
#include "server/startup/membership.h"

namespace pintle::server {

// `activity`: "migrating etcd's data". `wait` outlives the result.
backup::StoppableProgress StartProgress(std::string activity, const Wait& wait);

}  // namespace pintle::server
