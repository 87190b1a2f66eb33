#include "server/replica/space/space_record.h"

namespace pintle::server::replica {

constexpr std::string_view kSpaceMeta = "space";

void SpaceRecord::Load() {
  auto state = std::make_shared<State>();
  // The leader decides again if the record cannot be read.
  if (!state->ParseFromString(deps_.store.GetMeta(kSpaceMeta).value_or(""))) state->Clear();
  const base::MutexLock lock(mutex_);
  state_ = std::move(state);
}

void SpaceRecord::Apply(const std::string& body) {
  if (body.size() <= kv::Store::kMaxMetaBytes) deps_.store.PutMeta(kSpaceMeta, body);
  Load();
}

std::shared_ptr<const SpaceRecord::State> SpaceRecord::Get() const {
  const base::MutexLock lock(mutex_);
  return state_;
}

void SpaceRecord::Update(absl::FunctionRef<void(State&)> change) {
  if (deps_.raft_status.Get().soft_state.role != raft::Role::kLeader) return;
  if (!deps_.lifecycle.Serves(Access::kKeys) || is_changing_.exchange(true)) return;
  State state = *Get();
  const std::string before = state.SerializeAsString();
  change(state);
  const std::string body = state.SerializeAsString();
  if (body == before) {
    is_changing_ = false;
    return;
  }
  deps_.proposer.ProposeInternal(RequestKind::kSpaceRecord, body,
                                 [this](const auto&) { is_changing_ = false; });
}

}  // namespace pintle::server::replica
