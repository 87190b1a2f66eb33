#include "server/etcd/locks/delete_wait.h"

#include <utility>

#include "kv/errors.h"

namespace pintle::server::etcd {

std::shared_ptr<DeleteWait> DeleteWait::Begin(InnerClient client, Place place, Done done) {
  auto wait = std::make_shared<DeleteWait>(std::move(client), std::move(place), std::move(done));
  wait->Look();
  return wait;
}

DeleteWait::DeleteWait(InnerClient client, Place place, Done done)
    : client_(std::move(client)), place_(std::move(place)), done_(std::move(done)) {}

void DeleteWait::Cancel() {
  ended_ = true;
  done_ = nullptr;
  if (watch_ != nullptr) watch_->Cancel();
  watch_.reset();
}

void DeleteWait::Look() {
  etcdserverpb::RangeRequest request = FirstUnder(place_.prefix);
  request.set_sort_order(etcdserverpb::RangeRequest::DESCEND);  // the one right before
  request.set_max_create_revision(place_.create_revision - 1);
  client_.Range(request, [self = shared_from_this()](
                             const absl::StatusOr<etcdserverpb::RangeResponse>& before) {
    if (self->ended_) return;
    if (!before.ok()) return self->End(before.status());
    if (before->kvs().empty()) return self->ReadOwn();
    self->WaitFor(before->kvs(0).key(), before->header().revision());
  });
}

void DeleteWait::WaitFor(const std::string& key, int64_t revision) {
  const auto again = [](const std::shared_ptr<DeleteWait>& self) {
    if (self->ended_) return;
    std::exchange(self->watch_, nullptr)->Cancel();
    self->Look();
  };
  watch_ = client_.Watch(
      key, "", revision,
      [self = shared_from_this(), again](const etcdserverpb::WatchResponse& response) {
        for (const mvccpb::Event& event : response.events()) {
          if (event.type() == mvccpb::Event::DELETE) return again(self);
        }
      },
      [self = shared_from_this(), again](const absl::Status& status) {
        if (status.message().empty() || status.message() == kv::ErrCompacted().message()) {
          again(self);
        } else if (!self->ended_) {
          self->End(status);
        }
      });
}

// No older key can appear any more, so this one is the oldest if it is still there.
void DeleteWait::ReadOwn() {
  etcdserverpb::RangeRequest request;
  request.set_key(place_.key);
  request.set_keys_only(true);
  client_.Range(
      request, [self = shared_from_this()](const absl::StatusOr<etcdserverpb::RangeResponse>& own) {
        if (self->ended_) return;
        if (!own.ok()) return self->End(own.status());
        const bool is_in_place =
            !own->kvs().empty() && own->kvs(0).create_revision() == self->place_.create_revision;
        self->End(is_in_place ? std::optional(own->header()) : std::nullopt);
      });
}

void DeleteWait::End(const Outcome& outcome) {
  ended_ = true;
  if (watch_ != nullptr) std::exchange(watch_, nullptr)->Cancel();
  std::exchange(done_, nullptr)(outcome);
}

}  // namespace pintle::server::etcd
