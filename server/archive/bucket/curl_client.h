// CurlClient: blocking HTTP requests. libcurl is loaded by the first Create that finds it,
// because it brings 25 others with it. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"

namespace pintle::server::archive {

class CurlClient {
 public:
  struct Request {
    std::string method;
    std::string url;
    std::map<std::string, std::string> headers;
    std::string_view body;
    // If it is not zero, the request may be slow, and fails only after so long without a byte.
    absl::Duration max_silence{};
  };
  struct Response {
    int64_t status = 0;
    std::map<std::string, std::string> headers{};  // with lowercase names
    std::string body{};

    // Empty: there is none.
    std::string Header(const std::string& name) const;
  };

  // `ca_file`: empty for the system's CAs. The proxy variables are those of `environment`, not
  // this process's.
  static absl::StatusOr<std::unique_ptr<CurlClient>> Create(std::string ca_file,
                                                            std::vector<std::string> environment);
  ~CurlClient();
  CurlClient(const CurlClient&) = delete;
  CurlClient& operator=(const CurlClient&) = delete;

  // Follows no redirect, and notices `is_cancelled` within a second. NOT_FOUND: there was no
  // connection. UNAVAILABLE: there was no complete response. Other errors would recur.
  absl::StatusOr<Response> Send(const Request& request, const std::atomic<bool>& is_cancelled);

 private:
  struct Library;
  struct Watchdog;

  CurlClient(const Library& curl, std::string ca_file, std::vector<std::string> environment);
  void* TakeHandle();
  void SetProxy(void* handle, const std::string& url);
  void SetLimits(void* handle, Watchdog& watchdog);

  const Library& curl_;
  const std::string ca_file_;
  const std::vector<std::string> environment_;
  base::Mutex mutex_;
  std::vector<void*> idle_handles_ ABSL_GUARDED_BY(mutex_);  // each keeps its connection
};

}  // namespace pintle::server::archive
