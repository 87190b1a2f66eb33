// CredentialSource: the current credentials for S3. It reads the profile for each request, so that
// a file may be replaced, and keeps what STS or a credential_process returns until shortly before
// that expires. No metadata service is ever asked. Blocks; any thread. Errors hold no secrets.
// UNAVAILABLE: STS may respond to a later attempt.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "server/archive/bucket/aws_profile.h"
#include "server/archive/bucket/curl_client.h"
#include "server/archive/bucket/location.h"
#include "server/archive/bucket/s3_signature.h"

namespace pintle::server::archive {

class CredentialSource {
 public:
  // For a web identity. The client outlives this.
  struct Sts {
    CurlClient* client;
    std::string url;
  };

  // `first`: the location's profile. `is_cancelled` outlives this, and ends a running process.
  CredentialSource(Location location, AwsProfile first, const std::atomic<bool>& is_cancelled,
                   Sts sts = {});

  // `date`: by the server's clock, as far as that is known. `now`: by the monotonic clock.
  absl::StatusOr<S3Credentials> Get(absl::Time date, absl::Time now);
  // The server did not accept them.
  void Reject(const S3Credentials& credentials);

 private:
  absl::StatusOr<std::string> RunProcess(const AwsProfile::Setting& command) const;
  absl::StatusOr<std::string> AssumeRole(const AwsProfile& profile) const;
  absl::Status Renew(const AwsProfile& profile, absl::Time date, absl::Time now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Location location_;
  const std::atomic<bool>& is_cancelled_;
  const Sts sts_;
  std::optional<AwsProfile> piped_profile_;  // it cannot be read again

  base::Mutex mutex_;  // held during a renewal, so that concurrent requests share one
  std::string origin_ ABSL_GUARDED_BY(mutex_);  // the command, or the role
  absl::StatusOr<S3Credentials> printed_ ABSL_GUARDED_BY(mutex_);
  absl::Time renewal_ ABSL_GUARDED_BY(mutex_);
  absl::Time expiry_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::archive
