// SignIns: browsers that are signed in. A browser cannot show what the API's users show; so who has
// shown it asks for a link, and the browser that opens the link shows a cookie, which stands for
// the same credentials from then on. They are checked anew at each request: what expires or is
// taken away counts at once.
//
// Links and cookies are 256 random bits, kept by their hashes only. Nothing outlives the process.
// Owner: ClusterSignIns. Threads: any. Limits: kMostLinks, kMostBrowsers, and kMaxBytes for each;
// beyond them the user who holds the most loses the oldest.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "net/http/http.h"

namespace pintle::server::webui {

// What a request has shown.
struct Credentials {
  std::string user;  // for the page: whose name the API gave to them
  std::shared_ptr<const net::ClientCertificate> certificate;
  net::Headers headers;  // Authorization, and as whom
};

class SignIns {
 public:
  static constexpr absl::Duration kLinkLifetime = absl::Minutes(1);
  static constexpr absl::Duration kLifetime = absl::Hours(8);
  static constexpr size_t kMostLinks = 100;
  static constexpr size_t kMostBrowsers = 1000;
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  explicit SignIns(std::function<absl::Time()> now = base::MonotonicNow) : now_(std::move(now)) {}

  std::string MakeLink(Credentials credentials);
  // What the browser's cookie has to be; nullopt: the link is unknown, used, or too old.
  std::optional<std::string> Open(const std::string& link);
  std::optional<Credentials> Find(const std::string& cookie);
  void SignOut(const std::string& cookie);

 private:
  struct Kept {
    Credentials credentials;
    absl::Time end;
    size_t bytes = 0;
  };
  using Table = std::map<std::string, Kept>;  // by hash

  static void MakeRoom(Table& table, size_t most, size_t bytes);
  std::string Keep(Table& table, size_t most, Credentials credentials, absl::Duration lifetime);

  const std::function<absl::Time()> now_;
  std::mutex mutex_;  // guards the rest
  Table links_;
  Table browsers_;
};

}  // namespace pintle::server::webui
