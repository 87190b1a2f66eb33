#include "server/etcd/cluster/snapshot_stream.h"

#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/time/clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/etcd_export.h"
#include "server/backup/sha256.h"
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
  std::vector<std::string> messages;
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
  std::string unsent;
  uint64_t sent_bytes = 0;
  std::atomic<bool> cancelled{false};

 private:
  std::string Message(std::string piece) const {
    etcdserverpb::SnapshotResponse response;
    response.set_remaining_bytes(file.total_bytes() - sent_bytes);
    response.set_blob(std::move(piece));
    response.set_version(version);
    return response.SerializeAsString();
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
  unsent += *bytes;
  slice.last = bytes->empty();
  size_t at = 0;
  while (unsent.size() - at >= kPieceBytes || (slice.last && at < unsent.size())) {
    std::string piece = unsent.substr(at, kPieceBytes);
    at += piece.size();
    sent_bytes += piece.size();
    slice.messages.push_back(Message(std::move(piece)));
  }
  unsent.erase(0, at);
  if (slice.last) slice.messages.push_back(Message(hash.Finish()));
  return !slice.messages.empty();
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
  for (std::string& message : slice.messages) call->Send(std::move(message));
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
