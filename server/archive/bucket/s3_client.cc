#include "server/archive/bucket/s3_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"

namespace pintle::server::archive {

S3Client::S3Client(const Location& location, S3Address address, AwsProfile profile,
                   std::unique_ptr<CurlClient> curl)
    : location_(location),
      address_(std::move(address)),
      curl_(std::move(curl)),
      credentials_(location, std::move(profile), is_cancelled_, {curl_.get(), address_.sts_url}),
      signing_{address_.region} {}

absl::StatusOr<S3Client::Response> S3Client::Send(const S3Request& request, Purpose purpose) {
  constexpr int kMaxCorrections = 3;  // region, clock and credentials
  constexpr int kQuietAttempts = 3;
  int corrections = 0;
  bool has_renewed = false;
  const bool is_cleanup = purpose == Purpose::kCleanup;
  std::optional<absl::Time> outage_start;
  for (int attempt = 1;; ++attempt) {
    const Signing used = signing();
    Response response;
    const std::optional<S3Failure> failure = Attempt(request, used, response);
    if (!failure || failure->is_absent) NoteSuccess();
    if (!failure) return response;
    const std::string error = absl::StrCat(request.method, " ", address_.RootIn(used.region).Url(),
                                           request.path, ": ", failure->text);
    if (failure->is_absent && !request.path.empty() && request.method != "PUT")
      return absl::NotFoundError(error);
    const bool differs = Correct(*failure, used) ||
                         (failure->rejects_credentials && !std::exchange(has_renewed, true));
    if (differs && ++corrections <= kMaxCorrections) continue;

    const absl::Duration usual_time = RetryTime(*failure);
    if (usual_time == absl::ZeroDuration()) return absl::UnavailableError(error);
    // A server may ask for one long pause, or for many short ones.
    const absl::Duration retry_time = failure->retry_after > absl::ZeroDuration() && !is_cleanup
                                          ? std::max(usual_time, location_.max_retry_after)
                                          : usual_time;
    if (!outage_start) outage_start = is_cleanup ? base::MonotonicNow() : NoteOutage();
    const absl::Duration left = *outage_start + retry_time - base::MonotonicNow();
    if (left <= absl::ZeroDuration() && attempt > 1) return absl::UnavailableError(error);
    if (attempt > kQuietAttempts || left < retry_time / 2 || failure->retry_after > usual_time / 2)
      Announce(error, retry_time);
    if (!BackOff(attempt, std::min(failure->retry_after, left), /*ends_on_signal=*/!is_cleanup))
      return absl::UnavailableError(error);
  }
}

void S3Client::Cancel() {
  const base::MutexLock lock(mutex_);
  is_cancelled_ = true;
  cancelled_.SignalAll();
}

S3Client::Signing S3Client::signing() {
  const base::MutexLock lock(mutex_);
  return signing_;
}

std::optional<S3Failure> S3Client::Attempt(S3Request request, const Signing& used,
                                           Response& response) {
  if (is_cancelled_) return S3Failure{"stopping"};
  const absl::StatusOr<S3Credentials> credentials =
      credentials_.Get(absl::Now() + used.clock_offset, base::MonotonicNow());
  if (!credentials.ok()) {
    return S3Failure{std::string(credentials.status().message()),
                     absl::IsUnavailable(credentials.status()) ? S3Failure::Retry::kBriefly
                                                               : S3Failure::Retry::kIfEverWorked};
  }
  const bool is_listing = request.path.empty();
  const S3Address::Root root = address_.RootIn(used.region);
  const absl::Time date = absl::Now() + used.clock_offset;
  request.path.insert(0, root.path);
  request.headers["host"] = root.host;
  SignS3Request(*credentials, used.region, date, request);
  absl::StatusOr<CurlClient::Response> received =
      curl_->Send({request.method, root.scheme + root.host + request.Target(), request.headers,
                   request.body, request.max_silence},
                  is_cancelled_);
  if (!received.ok()) return S3Failure::OfTransport(received.status());

  response.xml = ParseXml(received->body);
  std::optional<S3Failure> failure = S3Failure::OfResponse(*received, response.xml, date);
  if (failure && failure->rejects_credentials) credentials_.Reject(*credentials);
  response.body = std::move(received->body);
  response.headers = std::move(received->headers);
  if (failure || !is_listing || HasXmlRoot(response.xml, "/ListBucketResult")) return failure;
  const bool is_cut = response.body.empty() || absl::StrContains(response.body, "<ListBucket");
  return S3Failure{"the server did not respond with an S3 listing",
                   is_cut ? S3Failure::Retry::kBriefly : S3Failure::Retry::kIfEverWorked};
}

bool S3Client::Correct(const S3Failure& failure, const Signing& used) {
  const base::MutexLock lock(mutex_);
  if (failure.server_time) signing_.clock_offset = *failure.server_time - absl::Now();
  if (!failure.region.empty()) signing_.region = failure.region;
  return failure.server_time || signing_.region != used.region;
}

absl::Duration S3Client::RetryTime(const S3Failure& failure) {
  using Retry = S3Failure::Retry;
  const base::MutexLock lock(mutex_);
  if (failure.retry == Retry::kNever) return absl::ZeroDuration();
  if (failure.retry == Retry::kAlways || has_worked_) return location_.retry_time;
  return failure.retry == Retry::kBriefly ? location_.retry_time / 3 : absl::ZeroDuration();
}

absl::Time S3Client::NoteOutage() {
  const base::MutexLock lock(mutex_);
  if (!failing_since_) failing_since_ = base::MonotonicNow();
  return *failing_since_;
}

void S3Client::NoteSuccess() {
  const base::MutexLock lock(mutex_);
  has_worked_ = true;
  failing_since_.reset();
}

bool S3Client::BackOff(int attempt, absl::Duration at_least, bool ends_on_signal) {
  constexpr absl::Duration kFirstPause = absl::Milliseconds(100);
  constexpr int kMaxDoublings = 5;
  const base::MutexLock lock(mutex_);
  const absl::Duration pause = kFirstPause * (1 << std::min(attempt - 1, kMaxDoublings)) *
                               std::uniform_real_distribution(0.5, 1.0)(jitter_);
  const auto end =
      base::CondVar::Clock::now() + absl::ToChronoMilliseconds(std::max(pause, at_least));
  const bool is_interruptible = ends_on_signal && location_.is_interrupted != nullptr;
  // A signal handler cannot wake this thread.
  constexpr std::chrono::milliseconds kPollInterval(200);
  while (!is_cancelled_ && !(is_interruptible && location_.is_interrupted())) {
    const auto now = base::CondVar::Clock::now();
    if (now >= end) return true;
    cancelled_.WaitUntil(mutex_, std::min(end, now + kPollInterval));
  }
  return false;
}

void S3Client::Announce(const std::string& error, absl::Duration retry_time) {
  base::ReleasableMutexLock lock(mutex_);
  if (location_.warn == nullptr || base::MonotonicNow() < next_announcement_) return;
  next_announcement_ = base::MonotonicNow() + 2 * retry_time;
  lock.Release();
  location_.warn(absl::StrCat(error, "; retrying for up to ", absl::FormatDuration(retry_time)));
}

}  // namespace pintle::server::archive
