// Whether kube-apiserver's --etcd-servers name this member's cluster. If they name another store,
// the member would serve a different cluster than kube-apiserver did.
#pragma once

#include "absl/status/status.h"
#include "server/process/config/apiserver_flags.h"
#include "server/process/config/config.h"

namespace pintle::server {

// `config` is complete. May look up a name.
absl::Status CheckSameStore(const ApiServerFlags& flags, const Config& config);
// Events may have another one: they expire, and nothing depends on them.
void WarnOfEventStore(const ApiServerFlags& flags, Config& config);

}  // namespace pintle::server
