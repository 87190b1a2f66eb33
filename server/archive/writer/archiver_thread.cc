#include "server/archive/writer/archiver_thread.h"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "base/log.h"
#include "server/storage/background_thread.h"

namespace pintle::server::archive {

class ArchiverThread::Loop : public std::enable_shared_from_this<Loop> {
 public:
  Loop(ArchiverOptions options, std::shared_ptr<Bucket> bucket, Keys keys,
       std::shared_ptr<replica::ArchiveFeed> feed)
      : bucket_(bucket),
        archiver_(std::move(options), std::move(bucket), std::move(keys), std::move(feed), clock_) {
  }

  void Attach(replica::Member& member) {
    const std::lock_guard lock(mutex_);
    member_ = &member;
  }

  void Run() {
    storage::WorkInBackground("archive");
    for (bool pauses = false; AwaitWork(pauses);) {
      const std::optional<Capture> capture = AwaitCapture(/*is_last=*/false);
      if (capture) archiver_.Step(*capture);
      pauses = !capture;
    }
    for (bool more = true; more;) {
      const std::optional<Capture> capture = AwaitCapture(/*is_last=*/true);
      more = capture && archiver_.Flush(*capture);
    }
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    changed_.notify_all();
  }

  // False: the thread still runs.
  bool Stop(absl::Duration patience) {
    constexpr std::chrono::milliseconds kCancellationTakes(1200);
    std::unique_lock lock(mutex_);
    is_stopping_ = true;
    changed_.notify_all();
    const auto has_ended = [this] { return has_ended_; };
    if (!changed_.wait_for(lock, absl::ToChronoMilliseconds(patience), has_ended))
      base::LogWarning("stopping before the last writes are archived");
    member_ = nullptr;
    bucket_->Cancel();
    changed_.notify_all();
    return changed_.wait_for(lock, kCancellationTakes, has_ended);
  }

  Report report() const { return archiver_.report(); }

 private:
  // Polls, so that neither Raft nor apply has to wake this thread.
  bool AwaitWork(bool pauses) {
    constexpr std::chrono::milliseconds kPoll(250);
    std::unique_lock lock(mutex_);
    while (!is_stopping_ &&
           (std::exchange(pauses, false) || !archiver_.IsDue(member_->status().is_leader)))
      changed_.wait_for(lock, kPoll);
    return !is_stopping_;
  }

  std::optional<Capture> AwaitCapture(bool is_last) {
    struct Slot {
      bool is_filled = false;
      std::optional<Capture> capture;
    };
    const auto slot = std::make_shared<Slot>();
    std::unique_lock lock(mutex_);
    if (member_ == nullptr) return std::nullopt;
    TakeCapture(*member_, clock_.WallTime(), /*asks_quorum=*/!is_last,
                [self = shared_from_this(), slot](std::optional<Capture> capture) {
                  const std::lock_guard held(self->mutex_);
                  *slot = {true, std::move(capture)};
                  self->changed_.notify_all();
                });
    changed_.wait(
        lock, [&] { return slot->is_filled || member_ == nullptr || (is_stopping_ && !is_last); });
    return std::move(slot->capture);
  }

  const replica::SteadyClock clock_;
  const std::shared_ptr<Bucket> bucket_;
  Archiver archiver_;

  std::mutex mutex_;  // guards the rest; never held during a step
  std::condition_variable changed_;
  replica::Member* member_ = nullptr;
  bool is_stopping_ = false;
  bool has_ended_ = false;
};

ArchiverThread::ArchiverThread(ArchiverOptions options, std::shared_ptr<Bucket> bucket, Keys keys,
                               std::shared_ptr<replica::ArchiveFeed> feed)
    : loop_(std::make_shared<Loop>(std::move(options), std::move(bucket), std::move(keys),
                                   std::move(feed))) {}

void ArchiverThread::Start(replica::Member& member) {
  loop_->Attach(member);
  thread_ = std::thread([loop = loop_] { loop->Run(); });
}

void ArchiverThread::Stop(absl::Duration patience) {
  if (!thread_.joinable()) return;
  loop_->Stop(patience) ? thread_.join() : thread_.detach();
}

Report ArchiverThread::report() const { return loop_->report(); }

}  // namespace pintle::server::archive
