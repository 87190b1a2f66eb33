#include "server/kube/storage/write_loop.h"

#include <utility>
#include <variant>

#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

class WriteLoop : public std::enable_shared_from_this<WriteLoop> {
 public:
  WriteLoop(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
            WriteOptions options, Planner planner, Written done)
      : member_(member),
        exchange_(std::move(exchange)),
        options_(std::move(options)),
        planner_(std::move(planner)),
        done_(std::move(done)) {}

  void Start() {
    if (options_.dry_run) return PlanOnFreshView();
    Result<WritePlan> plan = planner_(*member_.view());
    if (!plan.ok() || plan->txn.empty()) return PlanOnFreshView();
    Propose(*std::move(plan));
  }

 private:
  void PlanOnFreshView() {
    member_.LinearizableRead(
        [self = shared_from_this()](absl::StatusOr<std::shared_ptr<const kv::ReadView>> view) {
          self->exchange_->executor().Post(
              [self, view = std::move(view)]() mutable { self->OnView(std::move(view)); });
        });
  }

  void OnView(absl::StatusOr<std::shared_ptr<const kv::ReadView>> view) {
    if (!view.ok()) return done_(FromMember(view.status(), false));
    Result<WritePlan> plan = planner_(**view);
    if (!plan.ok() || plan->txn.empty() || options_.dry_run) return done_(std::move(plan));
    Propose(*std::move(plan));
  }

  void Propose(WritePlan plan) {
    ProposePlan(member_, exchange_, std::move(plan),
                [self = shared_from_this()](Result<std::optional<WritePlan>> outcome) {
                  self->OnProposed(std::move(outcome));
                });
  }

  void OnProposed(Result<std::optional<WritePlan>> outcome) {
    if (!outcome.ok()) return done_(std::move(outcome).error());
    if (outcome->has_value()) return done_(**std::move(outcome));
    if (++conflicts_ <= options_.max_conflicts) return PlanOnFreshView();
    StatusError error;
    error.code = 409;
    error.reason = "Conflict";
    error.message =
        "Operation cannot be fulfilled: the object has been modified; please apply your changes "
        "to the latest version and try again";
    done_(std::move(error));
  }

  replica::LocalMember& member_;
  const std::shared_ptr<net::HttpExchange> exchange_;
  const WriteOptions options_;
  const Planner planner_;
  Written done_;
  int conflicts_ = 0;
};

Result<std::optional<WritePlan>> OutcomeOf(WritePlan plan,
                                           const absl::StatusOr<replica::Applied>& applied) {
  if (!applied.ok()) return FromMember(applied.status(), true);
  const auto* txn = std::get_if<kv::TxnResult>(&applied->result);
  if (txn == nullptr) return InternalError("a transaction was answered with another kind");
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

void RunWrite(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
              WriteOptions options, Planner planner, Written done) {
  std::make_shared<WriteLoop>(member, std::move(exchange), std::move(options), std::move(planner),
                              std::move(done))
      ->Start();
}

}  // namespace pintle::server::kube
