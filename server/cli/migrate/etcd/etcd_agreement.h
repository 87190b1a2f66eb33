// An Agreement through this member's running etcd. Its calls block, each for half a second at most.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/cli/migrate/etcd/agreement.h"
#include "server/convert/takeover/etcd_tail.h"

namespace pintle::server::cli {

// It refers to `client`. FAILED_PRECONDITION: the cluster has a learner.
absl::StatusOr<Agreement> OpenEtcdAgreement(Client& client, const Connector& connector,
                                            takeover::EtcdTail tail);

}  // namespace pintle::server::cli
