#include "server/replica/requests/value_check.h"

#include <utility>

#include "kv/auth/authorize.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kMaxInlineCheckBytes = uint64_t{256} << 10;
constexpr absl::Duration kWaitForRepair = absl::Seconds(3);

enum class WireMessage { kPut, kTxn, kCompare, kOp };

// Every write comes through here, and parsing it would add several percent to its cost. Field
// numbers: proto/etcd/rpc.proto.
template <WireMessage kMessage>
bool ScanForValueUse(const char* at, const char* end) {
  using enum WireMessage;
  while (at < end) {
    const auto tag = static_cast<uint8_t>(*at++);
    if ((tag & 0x85) != 0) return true;  // neither a varint nor bytes, or a long tag (range_end)
    if (at == end) return true;
    uint64_t number = static_cast<uint8_t>(*at) & 0x7fU;
    for (unsigned shift = 7; (*at++ & 0x80) != 0; shift += 7) {
      if (at == end || shift > 63) return true;
      number |= uint64_t{static_cast<uint8_t>(*at) & 0x7fU} << shift;
    }
    const int field = tag >> 3;
    if ((tag & 2) == 0) {
      if (kMessage == kPut && field == 5) return true;
      if (kMessage == kCompare && field == 2 && number > 2 && number != 4) return true;
      continue;
    }
    if (number > static_cast<uint64_t>(end - at)) return true;
    const char* const begin = std::exchange(at, at + number);
    if constexpr (kMessage == kTxn) {
      if (field == 1 ? ScanForValueUse<kCompare>(begin, at) : ScanForValueUse<kOp>(begin, at))
        return true;
    } else if constexpr (kMessage == kOp) {
      if (field == 4 || (field == 2 && ScanForValueUse<kPut>(begin, at))) return true;
    }
  }
  return false;
}

}  // namespace

bool MayNeedValues(RequestKind kind, std::string_view body) {
  const char* const end = body.data() + body.size();
  if (kind == RequestKind::kPut) return ScanForValueUse<WireMessage::kPut>(body.data(), end);
  return kind == RequestKind::kTxn && ScanForValueUse<WireMessage::kTxn>(body.data(), end);
}

// Apply rejects a malformed or forbidden request before it reads anything.
absl::Status ValueCheck::Check(const kv::auth::Caller& caller, RequestKind kind,
                               std::string_view body, uint64_t max_bytes) const {
  const absl::StatusOr<kv::Command> command = DecodeCommand(kind, body);
  if (!command.ok()) return absl::OkStatus();
  const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  const auto no_keys = [](kv::LeaseId) { return std::vector<std::string>(); };
  if (view->unknown_through() == 0 && !Authorize(view->auth(), caller, *command, no_keys).ok())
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
