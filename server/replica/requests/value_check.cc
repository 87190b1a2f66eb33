#include "server/replica/requests/value_check.h"

#include <utility>

#include "kv/auth/authorize.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/errors.h"
#include "server/replica/requests/field_scan.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kMaxInlineCheckBytes = uint64_t{256} << 10;
constexpr absl::Duration kWaitForRepair = absl::Seconds(3);

// Field numbers: proto/etcd/rpc.proto.
bool PutMayKeepValue(std::string_view put) {
  constexpr uint32_t kIgnoreValue = 5;
  return HasFieldThat(put,
                      [](const base::WireField& field) { return field.number == kIgnoreValue; });
}

bool TxnMayNeedValues(std::string_view txn) {
  const auto in_op = [](const base::WireField& field) {
    constexpr uint32_t kPut = 2, kTxn = 4;
    return field.number == kTxn || (field.number == kPut && PutMayKeepValue(field.bytes));
  };
  return HasFieldThat(txn, [&](const base::WireField& field) {
    constexpr uint32_t kCompare = 1;
    return field.number == kCompare ? HasFieldThat(field.bytes, IsValueTarget)
                                    : HasFieldThat(field.bytes, in_op);
  });
}

}  // namespace

bool MayNeedValues(RequestKind kind, std::string_view body) {
  if (kind == RequestKind::kPut) return PutMayKeepValue(body);
  return kind == RequestKind::kTxn && TxnMayNeedValues(body);
}

// Apply rejects a malformed or forbidden request before it reads anything.
absl::Status ValueCheck::Check(const kv::auth::Caller& caller, RequestKind kind,
                               std::string_view body, uint64_t max_bytes) const {
  const absl::StatusOr<kv::Command> command = DecodeCommand(kind, body);
  if (!command.ok()) return absl::OkStatus();
  const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  if (view->unknown_through() == 0 && !AuthorizeEarly(view->auth(), caller, *command).ok())
    return absl::OkStatus();
  return view->CheckNeededValues(*command, max_bytes);
}

void ValueCheck::CheckAndSubmit(const kv::auth::Caller& caller, RequestKind kind,
                                std::string_view body, LocalMember::ProposeDone done) {
  if (Check(caller, kind, body, kMaxInlineCheckBytes).ok())
    return deps_.proposer.Submit(caller, kind, body, std::move(done));
  Hold({caller, kind, std::string(body), deps_.clock.Now() + kWaitForRepair, std::move(done)});
  Tick();
}

void ValueCheck::Hold(Request request) {
  absl::Status rejected;
  {
    const base::MutexLock lock(mutex_);
    if (!stopped_ && waiting_.size() < deps_.options.max_pending_requests &&
        waiting_bytes_ < kMaxWaitingBytes) {
      waiting_bytes_ += request.body.size();
      return waiting_.push_back(std::move(request));
    }
    rejected = stopped_ ? ErrStopped() : ErrTooManyRequests();
  }
  request.done(rejected);
}

std::vector<ValueCheck::Request> ValueCheck::TakeWaiting() {
  const base::MutexLock lock(mutex_);
  waiting_bytes_ = 0;
  return std::exchange(waiting_, {});
}

void ValueCheck::Tick() {
  {
    const base::MutexLock lock(mutex_);
    if (waiting_.empty()) return;
  }
  if (task_.Claim()) deps_.snapshot_mailbox.Post([this] { CheckWaiting(); });
}

void ValueCheck::CheckWaiting() {
  task_.Release();
  const bool has_peers = deps_.cluster.list()->members.size() > 1;
  for (Request& request : TakeWaiting()) {
    const absl::Status status = Check(request.caller, request.kind, request.body, UINT64_MAX);
    const bool is_lost = absl::IsDataLoss(status);
    if (status.ok()) {
      deps_.proposer.Submit(request.caller, request.kind, request.body, std::move(request.done));
    } else if ((has_peers || !is_lost) && deps_.clock.Now() < request.deadline) {
      Hold(std::move(request));
    } else {
      request.done(is_lost ? status : ErrTimeout());
    }
  }
}

void ValueCheck::FailAll() {
  {
    const base::MutexLock lock(mutex_);
    stopped_ = true;
  }
  for (Request& request : TakeWaiting()) request.done(ErrStopped());
}

}  // namespace pintle::server::replica
