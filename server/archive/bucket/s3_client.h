// S3Client: signs requests for one bucket, sends them, and repeats them with exponential backoff.
// It adopts the server's clock and the bucket's region when an error names them. Blocks; any
// thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "server/archive/bucket/curl_client.h"
#include "server/archive/bucket/s3_address.h"
#include "server/archive/bucket/s3_credentials.h"
#include "server/archive/bucket/s3_failure.h"

namespace pintle::server::archive {

class S3Client {
 public:
  struct Response {
    std::string body;
    XmlTexts xml;  // empty: the body is something else
    std::map<std::string, std::string> headers;
  };

  // A cleanup removes what a failed request has left behind. That failure has used up the time for
  // the outage, and may have been a signal. So a cleanup gets the usual retry time for itself, and
  // neither a signal nor a long Retry-After changes that.
  enum class Purpose : uint8_t { kWork, kCleanup };

  S3Client(const Location& location, S3Address address, AwsProfile profile,
           std::unique_ptr<CurlClient> curl);

  // The path is a key; without one, the request is for a listing. NOT_FOUND: a GET or DELETE found
  // no such key. Every other error is UNAVAILABLE, since it says nothing about the files.
  absl::StatusOr<Response> Send(const S3Request& request, Purpose purpose = Purpose::kWork);
  // Within a second.
  void Cancel();

  const S3Address& address() const { return address_; }

 private:
  // What the server expects in a signature.
  struct Signing {
    std::string region;
    absl::Duration clock_offset{};
  };

  Signing signing();
  std::optional<S3Failure> Attempt(S3Request request, const Signing& used, Response& response);
  // True: another attempt would differ.
  bool Correct(const S3Failure& failure, const Signing& used);
  absl::Duration RetryTime(const S3Failure& failure);
  // Returns when the outage began.
  absl::Time NoteOutage();
  void NoteSuccess();
  // False: cancelled or interrupted.
  bool BackOff(int attempt, absl::Duration at_least, bool ends_on_signal);
  void Announce(const std::string& error, absl::Duration retry_time);

  const Location location_;
  const S3Address address_;
  const std::unique_ptr<CurlClient> curl_;
  std::atomic<bool> is_cancelled_ = false;
  CredentialSource credentials_;

  base::Mutex mutex_;
  base::CondVar cancelled_;
  Signing signing_ ABSL_GUARDED_BY(mutex_);
  bool has_worked_ ABSL_GUARDED_BY(mutex_) = false;
  // Shared, so that a reader that tries other files does not wait again for each.
  std::optional<absl::Time> failing_since_ ABSL_GUARDED_BY(mutex_);
  absl::Time next_announcement_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  std::minstd_rand jitter_ ABSL_GUARDED_BY(mutex_){std::random_device()()};
};

}  // namespace pintle::server::archive
