// Counts a quota's usage from scratch and writes status.hard and status.used, as a quota controller
// would. From then on, every write updates them (quotas.h).
//
// The count is of one view, and is written only if the quota is unchanged. Every write that changes
// the usage changes the quota, so writers would starve the count. They therefore wait while a quota
// has no count, or once a count has lost to them and set the recount key to kAllWait.
//
// A writer that cannot tell what it releases leaves that in status.used, and sets kRefusedWait. The
// usage is then too high at worst, so a write that fits need not wait, and many share one count.
//
// Thread: the executor's, a few objects at a time.
#pragma once

#include <functional>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "net/io/executor.h"
#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// `done` is also called if it fails. The next writer or the QuotaKeeper then counts again.
// Its error is only that of a key which a KMS plugin owes, for which counting again is too early.
void CountQuota(Store& store, CustomKinds& kinds, net::Executor& executor, ObjectKey quota,
                const std::function<absl::Time()>& now,
                absl::AnyInvocable<void(Result<Done>)> done);

}  // namespace pintle::server::kube
