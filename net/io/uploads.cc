#include "net/io/uploads.h"

#include <algorithm>
#include <vector>

#include "net/io/backlog.h"

namespace pintle::net {

void Uploads::Add(uint32_t id, size_t received_bytes, size_t missing_bytes) {
  by_id_[id] = waiting_.insert(
      waiting_.end(),
      {.id = id, .bytes = received_bytes + missing_bytes, .missing_bytes = missing_bytes});
  AdmitWaiting();
}

void Uploads::Received(uint32_t id, size_t bytes) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  Upload& upload = *found->second;
  if (upload.state == State::kArriving) progress_bytes_ += bytes;
  upload.missing_bytes -= std::min(bytes, upload.missing_bytes);
  if (upload.missing_bytes == 0) Complete(id);
}

void Uploads::Complete(uint32_t id) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end() || found->second->state == State::kComplete) return;
  Upload& upload = *found->second;
  if (upload.state == State::kWaiting || queue_ == nullptr) return Remove(id);
  arriving_bytes_ -= upload.bytes;
  upload.state = State::kComplete;
  upload.ticks = 0;
}

void Uploads::Remove(uint32_t id) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  const auto upload = found->second;
  by_id_.erase(found);
  if (upload->state == State::kWaiting) {
    waiting_.erase(upload);
    return;
  }
  if (upload->state == State::kArriving) arriving_bytes_ -= upload->bytes;
  admitted_bytes_ -= upload->bytes;
  admitted_.erase(upload);
}

void Uploads::Clear() {
  while (!by_id_.empty()) Remove(by_id_.begin()->first);
  poll_.reset();
  tick_.reset();
}

Uploads::State Uploads::state(uint32_t id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? State::kUnknown : found->second->state;
}

void Uploads::AdmitWaiting() {
  while (!waiting_.empty() && arriving_bytes_ < max_arriving_bytes_) {
    Upload& upload = waiting_.front();
    if (queue_ != nullptr && !Reserve(upload)) return;
    upload.state = State::kArriving;
    arriving_bytes_ += upload.bytes;
    admitted_bytes_ += upload.bytes;
    admitted_.splice(admitted_.end(), waiting_, waiting_.begin());
    StartTicking();
    owner_.OnUploadAdmitted(upload.id, upload.missing_bytes);
  }
}

bool Uploads::Reserve(Upload& upload) {
  if (!owner_.WantsUpload(upload.id)) {
    upload.ticket.reset();
    return false;
  }
  if (upload.ticket == nullptr)
    upload.ticket = std::make_unique<UploadQueue::Ticket>(*queue_, upload.bytes);
  if (upload.ticket->admitted()) return true;
  if (poll_ == nullptr) {
    poll_ = executor_.After(BacklogPart::kLookAgain, [this] {
      poll_.reset();
      Admit();
    });
  }
  return false;
}

void Uploads::StartTicking() {
  if (tick_ != nullptr || admitted_.empty()) return;
  tick_ = executor_.After(kTick, [this] {
    tick_.reset();
    Tick();
    StartTicking();
  });
}

void Uploads::Tick() {
  ++idle_ticks_;
  if (progress_bytes_ >= kMinProgressBytes) {
    progress_bytes_ = 0;
    idle_ticks_ = 0;
  }
  const bool is_stalled = idle_ticks_ >= kPatienceTicks &&
                          (has_waiting() || (queue_ != nullptr && queue_->has_waiters()));
  std::vector<uint32_t> expired;
  for (Upload& upload : admitted_) {
    if (++upload.ticks <= kPatienceTicks) continue;  // the first tick comes early
    if (is_stalled || upload.state == State::kComplete) expired.push_back(upload.id);
  }
  for (const uint32_t id : expired) {
    const bool is_arriving = state(id) == State::kArriving;
    if (is_arriving && queue_ != nullptr) by_id_.at(id)->ticket->MarkStalled();
    Remove(id);
    if (is_arriving) owner_.OnUploadStalled(id);
  }
  Admit();
}

}  // namespace pintle::net
