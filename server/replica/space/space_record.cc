#include "server/replica/space/space_record.h"

#include "server/replica/feature_level.h"

namespace pintle::server::replica {

constexpr std::string_view kSpaceMeta = "space";

void SpaceRecord::Load() { Set(deps_.store.GetMeta(kSpaceMeta).value_or("")); }

void SpaceRecord::Apply(const std::string& body) {
  if (body.size() <= kv::Store::kMaxMetaBytes) deps_.store.PutMeta(kSpaceMeta, body);
  Load();
}

std::shared_ptr<const SpaceRecord::State> SpaceRecord::Get() const {
  const base::MutexLock lock(mutex_);
  return state_;
}

void SpaceRecord::Set(const std::string& encoded) {
  auto state = std::make_shared<State>();
  if (!state->ParseFromString(encoded)) state->Clear();  // the leader decides again
  const base::MutexLock lock(mutex_);
  state_ = std::move(state);
}

void SpaceRecord::Update(absl::FunctionRef<void(State&)> change) {
  const bool is_replicated = deps_.cluster.list()->feature_level >= kEpochsLevel;
  if (is_replicated && deps_.raft_status.Get().soft_state.role != raft::Role::kLeader) return;
  if (!deps_.lifecycle.Serves(Access::kKeys) || is_changing_.exchange(true)) return;
  State state = *Get();
  const std::string before = state.SerializeAsString();
  change(state);
  const std::string body = state.SerializeAsString();
  if (body != before && is_replicated) {
    return deps_.proposer.ProposeInternal(RequestKind::kSpaceRecord, body,
                                          [this](const auto&) { is_changing_ = false; });
  }
  if (body != before) Set(body);
  is_changing_ = false;
}

}  // namespace pintle::server::replica
