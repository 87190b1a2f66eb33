#include "server/health/trial_writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/etcd/rpc.pb.h"
#include "server/health/trial_rules.h"

namespace pintle::server::health {

std::string TrialWriter::Try(replica::LocalMember& member) {
  std::string state;
  {
    const base::MutexLock lock(mutex_);
    state = absl::StrCat(R"({"begun":)", begun_, R"(,"committed":)", committed_, "}\n");
    if (std::exchange(is_writing_, true)) return state;
    ++begun_;
  }
  etcdserverpb::DeleteRangeRequest request;  // as OfEmptyRange makes it
  request.set_key(std::string(kTrialKey));
  request.set_range_end(request.key());
  member.Propose(replica::RequestKind::kDeleteRange, request.SerializeAsString(),
                 [self = shared_from_this()](const absl::StatusOr<replica::Applied>& applied) {
                   const base::MutexLock lock(self->mutex_);
                   self->is_writing_ = false;
                   if (applied.ok()) self->committed_ = self->begun_;
                 });
  return state;
}

}  // namespace pintle::server::health
