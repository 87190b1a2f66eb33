// CurlClient: blocking HTTP requests, signed for S3 by libcurl. The library is loaded by the first
// Create, because it brings 25 others with it. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "server/archive/bucket/s3_credentials.h"

namespace pintle::server::archive {

class CurlClient {
 public:
  struct Request {
    std::string method;
    std::string url;  // with a sorted query, which libcurl 7.88 signs as it is
    std::string_view body;
  };
  struct Response {
    int64_t status = 0;
    std::string body;
  };

  // `ca_file`: empty for the system's CAs.
  static absl::StatusOr<std::unique_ptr<CurlClient>> Create(const std::string& region,
                                                            std::string ca_file);
  ~CurlClient();
  CurlClient(const CurlClient&) = delete;
  CurlClient& operator=(const CurlClient&) = delete;

  // Follows no redirect. UNAVAILABLE: there was no complete response.
  absl::StatusOr<Response> Send(const Request& request, const S3Credentials& credentials);
  // Within a second.
  void Cancel() { is_cancelled_ = true; }

 private:
  struct Library;

  CurlClient(const Library& curl, const std::string& region, std::string ca_file);
  void* TakeHandle();
  void SetLimits(void* handle);

  const Library& curl_;
  const std::string signature_;
  const std::string ca_file_;
  std::atomic<bool> is_cancelled_ = false;
  base::Mutex mutex_;
  std::vector<void*> idle_handles_ ABSL_GUARDED_BY(mutex_);  // each keeps its connection
};

}  // namespace pintle::server::archive
