#include "server/replica/space/space_sharing.h"

#include "base/status_macros.h"
#include "server/replica/codec/command_codec.h"

namespace pintle::server::replica {
SpaceSharing::SpaceSharing(const Dependencies& dependencies) : deps_(dependencies) {
  if (deps_.options.make_write_filter == nullptr) return;
  filter_ = deps_.options.make_write_filter({.quota_bytes = deps_.options.quota_bytes,
                                             .store = deps_.store,
                                             .cluster = deps_.cluster,
                                             .proposals = deps_.proposals,
                                             .record = deps_.record});
}

void SpaceSharing::Loaded(const kv::ReadView& view) {
  deps_.record.Load();
  deps_.budgets.Loaded(view);
  if (deps_.options.quota_bytes == 0) return;
  int64_t history_bytes = 0;
  view.VisitSizes("", 0, [&](const kv::KeySize& size) {
    history_bytes += size.history_bytes;
    if (filter_ != nullptr) filter_->Loading(size);
    return true;
  });
  deps_.early_compactor.Loaded(history_bytes);
  if (filter_ != nullptr) filter_->Loaded(view);
}

void SpaceSharing::Resized(std::string_view key, int64_t added_bytes, int64_t outdated_bytes) {
  deps_.early_compactor.Resized(added_bytes, outdated_bytes);
  if (filter_ != nullptr) filter_->Resized(key, added_bytes);
  if (!deps_.budgets.empty()) deps_.budgets.Resized(key, added_bytes);
}

absl::Status SpaceSharing::Admit(const kv::auth::Caller& caller, RequestKind kind,
                                 std::string_view body, std::optional<bool> is_terminating,
                                 LocalMember::ProposeDone& done) {
  if (kind != RequestKind::kPut && kind != RequestKind::kTxn) return absl::OkStatus();
  const absl::StatusOr<kv::Command> command = DecodeCommand(kind, body);
  if (!command.ok()) return absl::OkStatus();  // apply rejects it
  const WritePuts puts(*command);
  const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  PINTLE_RETURN_IF_ERROR(deps_.budgets.Admit(*view, caller, *command, puts, done));
  if (!FilterConcerns(body.size())) return absl::OkStatus();
  return filter_->Admit({*view, caller, *command, puts, is_terminating}, done);
}

SpaceReport SpaceSharing::Report() const {
  SpaceReport report = filter_ == nullptr ? SpaceReport() : filter_->Report();
  deps_.budgets.AddTo(report);
  return report;
}

}  // namespace pintle::server::replica
