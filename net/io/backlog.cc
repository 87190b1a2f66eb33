#include "net/io/backlog.h"

#include <utility>

namespace pintle::net {

void BacklogPart::ChargeBudget(size_t bytes) {
  charge_.Set(bytes);
  was_empty_ = was_empty_ || bytes == 0;
  if (host_ != nullptr && bytes > exempt_bytes_ && timer_ == nullptr) WatchTaking();
}

void BacklogPart::WatchTaking() {
  taken_bytes_ = 0;
  was_empty_ = false;
  timer_ = host_->executor().After(kPatience, [this] {
    timer_.reset();
    if (charge_.amount() <= exempt_bytes_) return;
    // A small client takes little because it asks for little.
    const bool keeps_up = was_empty_ && charge_.amount() <= kShareBytes;
    if (full() && taken_bytes_ < kLeastTakenBytes && !keeps_up) return host_->Abort();
    WatchTaking();
  });
}

void BacklogPart::End() {
  timer_.reset();
  Report(0, 0);
}

Backlog::Backlog(const std::shared_ptr<Account>& account, SessionHost& host,
                 const FindAccount* find, std::shared_ptr<ConnectionSlot> slot)
    : host_(host),
      connection_(account, &Account::connections),
      find_(find),
      slot_(std::move(slot)),
      // A few hundred unread shares would keep the budget full, and large responses waiting.
      responses(account, &Account::responses, &host, /*exempt_bytes=*/0),
      requests(account, &Account::requests, &host),
      heads(account, &Account::heads, nullptr),
      partial_head(account, &Account::partial_heads, nullptr) {
  connection_.Set(1);
  if (account->parent != nullptr) WatchConnections(BacklogPart::kPatience);
}

void Backlog::AssignTo(const std::shared_ptr<Account>& account) {
  if (std::exchange(is_assigned_, true)) return;
  IdentifyClient("");
  for (BacklogPart* part : {&responses, &requests, &heads, &partial_head}) part->MoveTo(account);
  connection_.MoveTo(account);
  timer_.reset();
  // Time enough to tell the client why.
  if (connection_.account()->has_too_many_connections()) WatchConnections(absl::Milliseconds(200));
}

void Backlog::Identify(const HttpRequest& head) {
  if (is_assigned_ || finding_ != nullptr || find_ == nullptr || !*find_) return;
  finding_ = std::make_shared<Backlog*>(this);
  (*find_)(head, host_.executor(),
           [weak = std::weak_ptr(finding_)](const std::shared_ptr<Account>& found) {
             if (const auto self = weak.lock()) (*self)->AssignTo(found);
           });
}

Room::Reservation Backlog::Reserve(size_t bytes) {
  if (reserved_bytes_ == nullptr) reserved_bytes_ = std::make_shared<std::atomic<size_t>>(0);
  auto charge = std::make_unique<Charge>(account(), &Account::responses);
  charge->Set(bytes);
  *reserved_bytes_ += bytes;
  return {charge.release(), [total = reserved_bytes_](const Charge* reserved) {
            *total -= reserved->amount();
            delete reserved;
          }};
}

void Backlog::WatchConnections(absl::Duration delay) {
  timer_ = host_.executor().After(delay, [this] {
    if (account()->has_too_many_connections()) {
      connection_.Set(0);
      return host_.Abort();
    }
    if (!is_assigned_) WatchConnections(BacklogPart::kPatience);
  });
}

void Backlog::End() {
  is_assigned_ = true;
  timer_.reset();
  connection_.Set(0);
  for (BacklogPart* part : {&responses, &requests, &heads, &partial_head}) part->End();
}

}  // namespace pintle::net
