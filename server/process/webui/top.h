// Top: the JSON behind `pintle top` and /page/top (docs/troubleshooting.md). It names users and
// keys, so its callers must admit only administrators.
//
// Owner: Overview. Threads: Get from any; the rest on the executor, which has stopped before this
// is destroyed. Requests that wait together share one result.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "net/io/executor.h"
#include "server/health/finding.h"
#include "server/process/webui/key_sizes.h"
#include "server/process/webui/member_reports.h"

namespace pintle::server::webui {

class Top {
 public:
  struct Dependencies {
    const replica::LocalMember& member;
    net::Executor& executor;
    MemberReports& reports;
    KeySizes& key_sizes;
    std::function<nlohmann::json()> own_report;
    std::function<std::vector<health::Finding>()> diagnose;
  };
  explicit Top(Dependencies dependencies) : deps_(std::move(dependencies)) {}

  // Waits for the other members and, `with_keys`, for a count of the keys, but only for a few
  // seconds. RESOURCE_EXHAUSTED: too many requests wait.
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  void Get(bool with_keys, Done done);

 private:
  static constexpr size_t kMaxWaiting = 64;

  void Poll();
  nlohmann::json Tables();

  const Dependencies deps_;
  std::vector<Done> waiting_;
  bool with_keys_ = false;
  absl::Time deadline_;
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server::webui
