#include "server/kube/storage/write_plan.h"

#include <utility>
#include <variant>

#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

Result<std::optional<WritePlan>> OutcomeOf(WritePlan plan,
                                           const absl::StatusOr<replica::Applied>& applied) {
  if (!applied.ok()) return FromMember(applied.status(), true);
  const auto* txn = std::get_if<kv::TxnResult>(&applied->result);
  if (txn == nullptr) return InternalError("unexpected response type for a transaction");
  if (!txn->succeeded) return std::optional<WritePlan>();
  plan.revision = txn->revision;
  if (plan.sets_resource_version) SetResourceVersion(plan.object, txn->revision);
  return std::optional<WritePlan>(std::move(plan));
}

}  // namespace

void ProposePlan(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
                 WritePlan plan, absl::AnyInvocable<void(Result<std::optional<WritePlan>>)> done) {
  std::string body = EncodeTxn(plan.txn);
  member.Propose(replica::RequestKind::kTxn, std::move(body),
                 [exchange = std::move(exchange), plan = std::move(plan),
                  done = std::move(done)](absl::StatusOr<replica::Applied> applied) mutable {
                   net::Executor& executor = exchange->executor();
                   executor.Post([exchange = std::move(exchange), plan = std::move(plan),
                                  done = std::move(done), applied = std::move(applied)]() mutable {
                     done(OutcomeOf(std::move(plan), applied));
                   });
                 });
}

}  // namespace pintle::server::kube
