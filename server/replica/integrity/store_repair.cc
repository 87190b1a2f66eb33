#include "server/replica/integrity/store_repair.h"

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {

namespace {
constexpr size_t kMostSaid = 100;
}  // namespace

// While the store is filled only apply reads it, and says so by WriteFailed; what is found then in
// the one before does not matter any more.
void StoreRepair::Unsound(const absl::Status& why) {
  if (!usable()) return;
  doors_.on_apply_thread([this, why] {
    if (!usable()) return;
    if (doors_.can_start_anew()) {
      StartAnew(why);
    } else {
      KeepDamaged(why);
    }
  });
}

void StoreRepair::WriteFailed(const absl::Status& why) {
  if (absl::IsDataLoss(why) && doors_.can_start_anew()) return StartAnew(why);
  storage::DieUnlessOk(why, "writing to the store");
}

void StoreRepair::StartAnew(const absl::Status& why) {
  if (unsound()) return;
  base::LogError("rebuilding the store; requests are rejected until it is done: {}",
                 why.ToString());
  base::FaultPoint("repair.unsound");
  content_ = Content::kUnsound;
  filled_at_ = doors_.commit_index();
  doors_.stop_applying();
  doors_.start_anew();
}

// Nobody has a better one, and most of it can be read.
void StoreRepair::KeepDamaged(const absl::Status& why) {
  if (said_.size() >= kMostSaid || !said_.insert(why.ToString()).second) return;
  base::LogError(
      "the store is corrupt and there is no source to rebuild it from; reads of corrupt data will "
      "fail: {}",
      why.ToString());
}

void StoreRepair::Tick() {
  if (unsound()) doors_.start_anew();
}

void StoreRepair::Emptied() {
  base::FaultPoint("repair.emptied");
  content_ = Content::kFilling;
}

void StoreRepair::StartsEmpty(raft::Index index) {
  filled_at_ = index;
  if (index > raft::Index{}) content_ = Content::kFilling;
}

void StoreRepair::Restored() { content_ = Content::kSound; }

void StoreRepair::AppliedUpTo(raft::Index index) {
  if (content_ != Content::kFilling || index < filled_at_) return;
  base::FaultPoint("repair.filled");
  content_ = Content::kSound;
  base::LogInfo("the store has been rebuilt");
}

}  // namespace pintle::server::replica
