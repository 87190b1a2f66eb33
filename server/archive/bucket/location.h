// From an archive's URL to its Bucket. Opening one neither connects nor creates anything.
//
//   /path, or file:///path
//   s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=REGION&... (s3_address.h)
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/timers.h"
#include "server/archive/bucket/bucket.h"

namespace pintle::server::archive {

struct Location {
  std::string url;
  std::string credentials_file{};
  std::vector<std::string> environment{};  // for the AWS_* variables and credential_process
  std::string data_dir{};                  // of the member that writes (directory_bucket.h)

  // The user who controls `credentials_file` and `environment`. Root runs a credential_process as
  // that user or, if this is 0, as the file's owner.
  uid_t settings_owner = 0;
  bool may_prompt = false;  // a credential_process gets the terminal
  // From the first failure of an outage.
  absl::Duration retry_time = base::Timer("s3.retry", absl::Seconds(30));
  absl::Duration max_retry_after{};  // a Retry-After up to this is obeyed even past `retry_time`
  void (*warn)(const std::string&) = nullptr;  // about retries that take long; from any thread
  // Ends any pause between two attempts, and the request then fails. It does not end a transfer, or
  // the removal of a failed upload's parts. From any thread.
  bool (*is_interrupted)() = nullptr;
};

// nullopt: the URL has another scheme.
std::optional<std::string> DirectoryOf(const std::string& url);

// INVALID_ARGUMENT: the URL is malformed. FAILED_PRECONDITION: no credentials, or no libcurl.
absl::StatusOr<std::unique_ptr<Bucket>> OpenBucket(const Location& location);

}  // namespace pintle::server::archive
