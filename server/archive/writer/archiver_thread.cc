#include "server/archive/writer/archiver_thread.h"

#include <chrono>
#include <optional>
#include <utility>

#include "base/advice.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/timers.h"
#include "server/storage/background_thread.h"

namespace pintle::server::archive {

class ArchiverThread::Loop : public std::enable_shared_from_this<Loop> {
 public:
  Loop(ArchiverOptions options, Opener open, std::shared_ptr<replica::ArchiveFeed> feed)
      : options_(std::move(options)),
        open_(std::move(open)),
        feed_(std::move(feed)),
        without_archiver_{.location = options_.location} {}

  void Attach(replica::Member& member) {
    const base::MutexLock lock(mutex_);
    member_ = &member;
  }

  void Run() {
    storage::WorkInBackground("archive");
    if (Archiver* const archiver = AwaitArchiver()) Archive(*archiver);
    const base::MutexLock lock(mutex_);
    has_ended_ = true;
    changed_.SignalAll();
  }

  // False: the thread still runs.
  bool Stop(absl::Duration patience) {
    constexpr std::chrono::milliseconds kCancellationTakes(1200);
    const base::MutexLock lock(mutex_);
    is_stopping_ = true;
    changed_.SignalAll();
    if (!AwaitEnd(absl::ToChronoMilliseconds(patience)))
      base::LogWarning("stopping before the last writes are archived");
    member_ = nullptr;
    if (bucket_ != nullptr) bucket_->Cancel();
    changed_.SignalAll();
    return AwaitEnd(kCancellationTakes);
  }

  // After the thread has ended. An unfinished base holds the member's store, which must be closed
  // before the member's files are.
  void DropArchiver() {
    const Report last = report();
    const base::MutexLock lock(report_mutex_);
    without_archiver_ = last;
    archiver_.reset();
  }

  Report report() const {
    const absl::Duration patience = base::Timer("archive.first_response", absl::Seconds(15));
    const base::MutexLock lock(report_mutex_);
    Report report = archiver_ == nullptr ? without_archiver_ : archiver_->report();
    if (archiver_ != nullptr) report.failures += without_archiver_.failures;
    // Later, a hang shows as the archive's age, and a long step may be a large upload.
    if (report.series.empty() && report.error.empty() && clock_.Now() - busy_since_ > patience) {
      report.is_stuck = true;
      report.error = "still waiting for the location, the key or the credentials";
    }
    return report;
  }

 private:
  void SetBusy(bool is_busy) {
    const base::MutexLock lock(report_mutex_);
    busy_since_ = is_busy ? clock_.Now() : absl::InfiniteFuture();
  }

  // Null: the member stops first.
  Archiver* AwaitArchiver() {
    const auto pause = absl::ToChronoMilliseconds(base::Timer("archive.reopen", absl::Seconds(2)));
    for (;;) {
      SetBusy(true);
      absl::StatusOr<Destination> destination = open_();
      SetBusy(false);
      if (destination.ok()) return MakeArchiver(*std::move(destination));
      ReportUnopened(destination.status());
      const base::MutexLock lock(mutex_);
      const auto next = base::CondVar::Clock::now() + pause;
      while (!is_stopping_ && changed_.WaitUntil(mutex_, next)) continue;
      if (is_stopping_) return nullptr;
    }
  }

  Archiver* MakeArchiver(Destination destination) {
    {
      const base::MutexLock lock(mutex_);
      bucket_ = destination.bucket;
    }
    const base::MutexLock lock(report_mutex_);
    if (without_archiver_.failures > 0) base::LogInfo("opened the archive");
    archiver_ = std::make_unique<Archiver>(options_, std::move(destination.bucket),
                                           std::move(destination.keys), feed_, clock_);
    return archiver_.get();
  }

  void ReportUnopened(const absl::Status& status) {
    constexpr uint64_t kFailuresPerWarning = 150;
    const std::string error(status.message().substr(0, 500));
    const base::MutexLock lock(report_mutex_);
    if (without_archiver_.failures++ % kFailuresPerWarning == 0 || error != without_archiver_.error)
      base::LogWarning("cannot update the archive: {}. {}", error, base::AdviceOf(status));
    without_archiver_.error = error;
  }

  void Archive(Archiver& archiver) {
    for (bool pauses = false; AwaitWork(archiver, pauses);) {
      const std::optional<Capture> capture = AwaitCapture(/*is_last=*/false);
      SetBusy(true);
      if (capture) archiver.Step(*capture);
      SetBusy(false);
      pauses = !capture;
      const base::MutexLock lock(mutex_);
      if (archiver.TakeStampRequest() && member_ != nullptr) member_->ProposeStamp();
    }
    for (bool more = true; more;) {
      const std::optional<Capture> capture = AwaitCapture(/*is_last=*/true);
      more = capture && archiver.Flush(*capture);
    }
  }

  bool AwaitEnd(std::chrono::milliseconds patience) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto deadline = base::CondVar::Clock::now() + patience;
    while (!has_ended_ && changed_.WaitUntil(mutex_, deadline)) continue;
    return has_ended_;
  }

  // Polls, so that neither Raft nor apply has to wake this thread.
  bool AwaitWork(const Archiver& archiver, bool pauses) {
    const auto poll =
        absl::ToChronoMilliseconds(base::Timer("archive.poll", absl::Milliseconds(250)));
    const base::MutexLock lock(mutex_);
    while (!is_stopping_ &&
           (std::exchange(pauses, false) || !archiver.IsDue(member_->status().is_leader)))
      changed_.WaitUntil(mutex_, base::CondVar::Clock::now() + poll);
    return !is_stopping_;
  }

  std::optional<Capture> AwaitCapture(bool is_last) {
    struct Slot {
      bool is_filled = false;
      std::optional<Capture> capture;
    };
    const auto slot = std::make_shared<Slot>();
    const base::MutexLock lock(mutex_);
    if (member_ == nullptr) return std::nullopt;
    TakeCapture(*member_, clock_, /*asks_quorum=*/!is_last,
                [self = shared_from_this(), slot](std::optional<Capture> capture) {
                  const base::MutexLock held(self->mutex_);
                  *slot = {true, std::move(capture)};
                  self->changed_.SignalAll();
                });
    while (!slot->is_filled && member_ != nullptr && (!is_stopping_ || is_last))
      changed_.Wait(mutex_);
    if (slot->capture) {
      slot->capture->origin.settings_ids = options_.settings_ids;
      slot->capture->origin.retention = options_.retention;
    }
    return std::move(slot->capture);
  }

  const replica::SteadyClock clock_;
  const ArchiverOptions options_;
  const Opener open_;
  const std::shared_ptr<replica::ArchiveFeed> feed_;

  mutable base::Mutex report_mutex_;
  absl::Time busy_since_ ABSL_GUARDED_BY(report_mutex_) = absl::InfiniteFuture();
  // What there is to report before the archiver exists, and after it has been dropped.
  Report without_archiver_ ABSL_GUARDED_BY(report_mutex_);
  std::unique_ptr<Archiver> archiver_
      ABSL_GUARDED_BY(report_mutex_);  // set once, dropped at the end

  base::Mutex mutex_;  // never held during a step
  base::CondVar changed_;
  replica::Member* member_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::shared_ptr<Bucket> bucket_ ABSL_GUARDED_BY(mutex_);
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
};

ArchiverThread::ArchiverThread(ArchiverOptions options, Opener open,
                               std::shared_ptr<replica::ArchiveFeed> feed)
    : loop_(std::make_shared<Loop>(std::move(options), std::move(open), std::move(feed))) {}

void ArchiverThread::Start(replica::Member& member) {
  PINTLE_CHECK(!thread_.joinable(), "the archiver starts once");
  loop_->Attach(member);
  thread_ = std::thread([loop = loop_] { loop->Run(); });
}

bool ArchiverThread::Stop(absl::Duration patience) {
  if (!thread_.joinable()) return true;
  if (!loop_->Stop(patience)) {
    thread_.detach();
    return false;
  }
  thread_.join();
  loop_->DropArchiver();
  return true;
}

Report ArchiverThread::report() const { return loop_->report(); }

}  // namespace pintle::server::archive
