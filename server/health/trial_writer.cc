#include "server/health/trial_writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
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
  std::string request;  // a DeleteRangeRequest, as OfEmptyRange makes it
  base::AppendBytesField(request, 1, kTrialKey);
  base::AppendBytesField(request, 2, kTrialKey);
  member.Propose(replica::RequestKind::kDeleteRange, request,
                 [self = shared_from_this()](const absl::StatusOr<replica::Applied>& applied) {
                   const base::MutexLock lock(self->mutex_);
                   self->is_writing_ = false;
                   if (applied.ok()) self->committed_ = self->begun_;
                 });
  return state;
}

}  // namespace pintle::server::health
