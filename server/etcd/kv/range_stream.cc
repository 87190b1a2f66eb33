#include "server/etcd/kv/range_stream.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/request_parser.h"
#include "kv/validate.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/planned_read.h"
#include "server/etcd/kv/replies.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

constexpr int64_t kFirstKeys = 10;
// The number of keys follows the previous piece, whose values may have been much smaller.
constexpr size_t kMaxRangePieceBytes = size_t{3} << 20;

absl::Status Check(const kv::RangeRequest& request) {
  if (absl::Status bad = kv::ValidateRange(request); !bad.ok()) return bad;
  if (!request.in_key_order() && request.sort_order != kv::SortOrder::kNone)
    return ErrRangeStreamSort();
  return request.filtered() ? ErrRangeStreamFilter() : absl::OkStatus();
}

class Pieces : public std::enable_shared_from_this<Pieces> {
 public:
  Pieces(ServicePtr service, std::shared_ptr<net::GrpcCall> call)
      : service_(std::move(service)), call_(std::move(call)) {}

  void Begin() {
    call_->OnClose([self = shared_from_this()] { self->call_.reset(); });
    if (absl::Status refused = CheckStream(*service_, *call_); !refused.ok()) Fail(refused);
  }

  void Receive(std::string_view bytes) {
    if (call_ == nullptr || std::exchange(asked_, true)) return;
    kv::RangeRequest parsed;
    if (!kv::ParseRequest(bytes, parsed)) return Fail(ErrNotAMessage());
    call_->trace().SetKey(parsed.range.key, !parsed.range.single());
    request_ = parsed;  // a copy owns its keys
    request_.max_bytes = kMaxRangePieceBytes;
    if (absl::Status bad = Check(request_); !bad.ok()) return Fail(bad);
    call_->OnDrain([self = shared_from_this()] { self->Drained(); });
    Ask(request_.serializable);
  }

  void HalfClose() {
    if (call_ != nullptr && !asked_) Fail(ErrNotAMessage());
  }

 private:
  // One message. The stream has one at a time.
  class Piece final : public PlannedRead {
   public:
    // Only the first has a caller to check.
    Piece(std::shared_ptr<Pieces> stream, kv::RangeRequest request,
          std::optional<kv::auth::Caller> caller)
        : PlannedRead(*stream->service_, stream->call_),
          stream_(std::move(stream)),
          request_(std::move(request)),
          caller_(std::move(caller)) {}

    void Start(const kv::ReadView& view) {
      call().trace().Enter(net::GrpcTrace::kRead);
      kv::ReadPlanPtr plan;
      const absl::Status status = Plan(view, kOnTheSpot, plan);
      if (plan != nullptr || absl::IsCancelled(status)) return ContinueRead(view, std::move(plan));
      Respond(status.ok() ? Read(nullptr) : status);
    }

   private:
    absl::Status Plan(const kv::ReadView& view, kv::ReadLimits limits,
                      kv::ReadPlanPtr& plan) override {
      if (caller_) PINTLE_RETURN_IF_ERROR(view.auth().CheckRead(*caller_, request_.range));
      PINTLE_ASSIGN_OR_RETURN(result_, view.Plan(request_, limits, plan));
      return absl::OkStatus();
    }
    absl::Status Read(kv::ReadPlan* plan) override {
      if (plan != nullptr) PINTLE_RETURN_IF_ERROR(plan->Read(&result_));
      service().counters->other_ranges.Add();
      return stream_->Take(std::move(result_), message_);
    }
    void DropResult() override { result_ = {}; }
    void Respond(const absl::Status& read) override {
      absl::Status status = caller_ ? Recheck(service(), *caller_) : absl::OkStatus();
      status.Update(read);
      if (!status.ok()) return call().Finish(status);
      stream_->Send(std::move(message_));
    }

    const std::shared_ptr<Pieces> stream_;
    const kv::RangeRequest request_;
    const std::optional<kv::auth::Caller> caller_;
    kv::RangeResult result_;
    std::string message_;
  };

  void Fail(const absl::Status& status) { call_->Finish(status); }

  void Ask(bool serializable) {
    ReadAs(*service_, serializable, call_,
           [self = shared_from_this()](const kv::ReadView& view, const kv::auth::Caller& caller) {
             self->First(view, caller);
           });
  }

  // False: Drained will be called.
  bool WantsMore() {
    const bool wants_more = call_->WantsMore(kMostUnsentBytes);
    if (!wants_more) call_->trace().Enter(net::GrpcTrace::kClient);
    return wants_more;
  }

  void Drained() {
    if (call_ == nullptr) return;
    call_->trace().Leave(net::GrpcTrace::kClient);
    // A view that is newer than one that was confirmed is as good.
    if (std::exchange(first_waits_, false)) return Ask(/*serializable=*/true);
    GoOn();
  }

  // Everything that is said once.
  void First(const kv::ReadView& view, const kv::auth::Caller& caller) {
    if (call_ == nullptr) return;
    first_waits_ = !WantsMore();
    if (first_waits_) return;
    kv::RangeRequest first = request_;
    // A sort target without an order is accepted, as in etcd, and cannot be served in key ranges.
    if (request_.in_key_order()) first.limit = Next(kFirstKeys);
    std::make_shared<Piece>(shared_from_this(), std::move(first), caller)->Start(view);
  }

  // How many more keys may be asked for at once.
  int64_t Next(int64_t keys) const {
    return request_.limit > 0 ? std::min(keys, request_.limit - sent_) : keys;
  }

  // Encodes a piece and moves on behind it. May run on a worker.
  absl::Status Take(kv::RangeResult result, std::string& message) {
    if (!std::exchange(request_.skip_count, true)) {
      count_ = result.count;
      header_revision_ = result.revision;
      header_term_ = result.term;
      if (request_.revision <= 0) request_.revision = result.revision;
    }
    const auto keys = static_cast<int64_t>(result.kvs.size());
    sent_ += keys;
    complete_ = request_.count_only || !result.more || sent_ == request_.limit;
    std::string piece;
    if (complete_) {
      result.revision = header_revision_;
      result.count = count_;
      result.more = !request_.count_only && count_ > sent_;
      AppendResponse(FactsOf(service_->member, header_term_), result, piece);
    } else {
      for (const auto& pair : result.kvs) base::AppendMessageField(piece, 2, *pair);
      const size_t wanted_bytes = service_->options.max_request_bytes;
      keys_ = piece.size() < wanted_bytes / 2 ? keys * 2 : keys;
      if (piece.size() > wanted_bytes * 2) keys_ = std::max<int64_t>(1, keys / 2);
      kv::KeyValueView pair;
      if (!kv::ParseKeyValue(*result.kvs.back(), pair))
        return absl::DataLossError("invalid key-value pair");
      // The range goes on behind the last key; a single key never comes here.
      request_.range.key = kv::KeyAfter(pair.key);
    }
    result.kvs.clear();
    base::AppendMessageField(message, 1, piece);
    return absl::OkStatus();
  }

  void Send(std::string message) {
    if (call_ == nullptr) return;
    call_->Send(std::move(message));
    if (complete_) return call_->Finish(absl::OkStatus());
    waiting_ = true;
    GoOn();
  }

  // In turns with the other calls of this thread.
  void GoOn() {
    if (call_ == nullptr || !waiting_ || !WantsMore()) return;
    waiting_ = false;
    call_->executor().Post([self = shared_from_this()] { self->ReadOn(); });
  }

  void ReadOn() {
    if (call_ == nullptr) return;
    const auto view = service_->member.ServedView(replica::Access::kKeys);
    if (!view.ok()) return Fail(view.status());
    kv::RangeRequest next = request_;
    next.limit = Next(keys_);
    std::make_shared<Piece>(shared_from_this(), std::move(next), std::nullopt)->Start(**view);
  }

  const ServicePtr service_;
  std::shared_ptr<net::GrpcCall> call_;  // null once closed
  bool asked_ = false;
  kv::RangeRequest request_;  // of what has not been sent yet
  int64_t header_revision_ = 0;
  uint64_t header_term_ = 0;
  int64_t count_ = 0;
  int64_t sent_ = 0;
  int64_t keys_ = 0;  // in the next piece
  bool complete_ = false;
  bool first_waits_ = false;
  bool waiting_ = false;  // for the client to take what was sent
};

}  // namespace

void RegisterRangeStream(net::GrpcRouter& router, ServicePtr service) {
  AddStream<Pieces>(router, "/etcdserverpb.KV/RangeStream", std::move(service));
}

}  // namespace pintle::server::etcd
