#include "server/etcd/cluster/snapshot_stream.h"

#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/time/clock.h"
#include "base/byte_codec.h"
#include "net/grpc/grpc_framing.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/backup/etcd_export.h"
#include "server/convert/backup/sha256.h"
#include "server/etcd/auth/auth_rules.h"
#include "server/etcd/cluster/backup_receipt.h"
#include "server/etcd/cluster/downgrade.h"

namespace pintle::server::etcd {
namespace {

constexpr char kPath[] = "/etcdserverpb.Maintenance/Snapshot";

}  // namespace

// What one turn in the background led to.
struct SnapshotStream::Slice {
  absl::Status status;
  std::string messages;  // framed
  size_t count = 0;
  bool last = false;
};

// The background's side of a stream.
struct SnapshotStream::Work {
  Work(std::shared_ptr<const kv::BackendReader> content, const backup::BackupOrigin& taken,
       std::string stored_version)
      : file(std::move(content), taken), origin(taken), version(std::move(stored_version)) {}

  // False: come back, there is nothing to send yet.
  bool Next(Slice& slice);

  backup::EtcdExport file;
  const backup::BackupOrigin origin;
  backup::Sha256 hash;
  const std::string version;
  bool measured = false;
  std::string unsent;  // less than a piece
  uint64_t sent_bytes = 0;
  std::atomic<bool> cancelled{false};

 private:
  // A SnapshotResponse, whose blob is `front` and `back`. Protobuf would copy it twice more.
  void AddMessage(std::string_view front, std::string_view back, Slice& slice) const {
    constexpr uint32_t kRemainingBytes = 2, kBlob = 3, kVersion = 4;
    base::WireFields head, tail;
    head.Integer(kRemainingBytes, file.total_bytes() - sent_bytes)
        .Length(kBlob, front.size() + back.size());
    tail.Length(kVersion, version.size());
    slice.messages += net::GrpcPrefix(head.bytes().size() + front.size() + back.size() +
                                      tail.bytes().size() + version.size());
    slice.messages.append(head.bytes()).append(front).append(back);
    slice.messages.append(tail.bytes()).append(version);
    ++slice.count;
  }
};

bool SnapshotStream::Work::Next(Slice& slice) {
  if (!measured) {
    const absl::StatusOr<bool> more = file.Measure();
    slice.status = more.status();
    measured = more.ok() && !*more;
    return !more.ok();
  }
  absl::StatusOr<std::string> bytes = file.Next();
  if (!bytes.ok()) {
    slice.status = bytes.status();
    return true;
  }
  hash.Add(*bytes);
  slice.last = bytes->empty();
  std::string_view rest = *bytes;
  slice.messages.reserve((unsent.size() + rest.size()) / 64 * 65);
  while (unsent.size() + rest.size() >= kPieceBytes || (slice.last && !unsent.empty())) {
    const std::string_view back = rest.substr(0, kPieceBytes - unsent.size());
    rest.remove_prefix(back.size());
    sent_bytes += unsent.size() + back.size();
    AddMessage(unsent, back, slice);
    unsent.clear();
  }
  unsent += rest;
  if (slice.last) AddMessage(hash.Finish(), "", slice);
  return slice.count > 0;
}

SnapshotStream::SnapshotStream(ServicePtr service, std::shared_ptr<net::GrpcCall> call)
    : service_(std::move(service)), call_(std::move(call)) {}

SnapshotStream::~SnapshotStream() {
  if (work_ != nullptr) work_->cancelled = true;
}

void SnapshotStream::Begin() {
  // Which keeps the stream alive until its call has ended. Learners answer it, too.
  call_->OnClose([self = shared_from_this()] { self->Close(); });
  const std::shared_ptr<net::GrpcCall> call = call_;
  if (absl::Status refused = CheckMetadata(*service_, *call, /*stream=*/true); !refused.ok()) {
    return call->Finish(refused);
  }
  call->OnDrain([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->GoOn();
  });
  leader_watch_ = LeaderWatch::For(service_, call);
}

void SnapshotStream::Close() {
  if (work_ != nullptr) work_->cancelled = true;
  work_.reset();
  leader_watch_.reset();
  call_.reset();
}

void SnapshotStream::Receive(const std::string& message) {
  if (call_ == nullptr || std::exchange(begun_, true)) return;
  const std::shared_ptr<net::GrpcCall> call = call_;
  etcdserverpb::SnapshotRequest request;
  if (!proto::Parse(message, request)) return call->Finish(ErrNotAMessage());
  awaits_receipt_ = message == kSnapshotWithReceipt;
  Admit(*service_, AuthRuleOf(kPath), call, [self = shared_from_this()] { self->Freeze(); });
}

void SnapshotStream::Freeze() {
  if (call_ == nullptr) return;
  service_->member.Freeze(
      [weak = weak_from_this(),
       call = call_](absl::StatusOr<std::shared_ptr<const kv::BackendReader>> content) mutable {
        call->executor().Post([weak, call, content = std::move(content)]() mutable {
          if (!content.ok()) return call->Finish(content.status());
          if (const auto self = weak.lock()) self->Read(*std::move(content));
        });
      });
}

void SnapshotStream::Read(std::shared_ptr<const kv::BackendReader> content) {
  if (call_ == nullptr) return;
  const replica::LocalMember& member = service_->member;
  const backup::BackupOrigin origin{.time = absl::Now(),
                                    .cluster_id = member.identity().cluster_id,
                                    .member = service_->options.name,
                                    .had_leader = member.in_step()};
  work_ = std::make_shared<Work>(std::move(content), origin, ClusterVersion(*service_));
  GoOn();
}

void SnapshotStream::ReadOn() {
  if (call_ == nullptr || work_ == nullptr || std::exchange(reading_, true)) return;
  service_->member.RunInBackground(
      [&member = service_->member, work = work_, call = call_, stream = weak_from_this()] {
        Turn(member, work, call, stream);
      });
}

// One at a time: others have work for this thread, too.
void SnapshotStream::Turn(replica::LocalMember& member, const std::shared_ptr<Work>& work,
                          const std::shared_ptr<net::GrpcCall>& call,
                          const std::weak_ptr<SnapshotStream>& stream) {
  if (work->cancelled) return;
  auto slice = std::make_shared<Slice>();
  bool ready = false;
  call->executor().Invoke([&] { ready = work->Next(*slice); });
  if (call->executor().failed()) return;
  if (!ready) {
    return member.RunInBackground(
        [&member, work, call, stream] { Turn(member, work, call, stream); });
  }
  call->executor().Post([slice, stream] {
    if (const auto self = stream.lock()) self->Deliver(std::move(*slice));
  });
}

void SnapshotStream::Deliver(Slice slice) {
  reading_ = false;
  if (call_ == nullptr) return;
  const std::shared_ptr<net::GrpcCall> call = call_;  // OnClose forgets it
  if (!slice.status.ok()) return call->Finish(slice.status);
  if (slice.last && work_->origin.had_leader && !awaits_receipt_)
    service_->options.on_backup(work_->origin.time);
  call->SendFramed(std::move(slice.messages), slice.count);
  if (slice.last) return call->Finish(absl::OkStatus());
  GoOn();
}

// Else OnDrain does.
void SnapshotStream::GoOn() {
  if (call_ != nullptr && call_->WantsMore(net::Room::kDrainBytes)) ReadOn();
}

namespace {

void TakeBackupReceipt(const ServicePtr& service, const google::protobuf::Int64Value& seconds,
                       const std::string& /*bytes*/, const std::shared_ptr<net::GrpcCall>& call) {
  service->options.on_backup(std::min(absl::FromUnixSeconds(seconds.value()), absl::Now()));
  call->Reply("");
}

}  // namespace

void RegisterSnapshot(net::GrpcRouter& router, ServicePtr service) {
  AddUnary<google::protobuf::Int64Value>(router, kBackupReceiptMethod, service, TakeBackupReceipt);
  AddStream<SnapshotStream>(router, kPath, std::move(service));
}

}  // namespace pintle::server::etcd
