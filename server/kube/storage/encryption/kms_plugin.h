// KMS v2: the plugins that encrypt seeds, and the seeds that they have returned.
//
// No caller ever waits for a plugin: calls run on a thread of their own, and a value whose seed is
// not at hand is reported as pending. Threads: any. Reasons: docs/decisions/0029-kms.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "server/kube/storage/encryption/kms_envelope.h"

namespace pintle::net {
class GrpcChannel;
class IoThreads;
}  // namespace pintle::net

namespace kmspb {
class StatusResponse;
}  // namespace kmspb

namespace pintle::server::kube {

// The seed has been asked for: read the value again after KmsPlugins::WhenSettled.
inline bool IsSeedPending(const absl::Status& status) { return absl::IsUnavailable(status); }
// The plugin has just failed to return it. It is asked again by a later read.
inline bool IsSeedMissing(const absl::Status& status) { return absl::IsFailedPrecondition(status); }
// The seed that a message of IsSeedPending names at its end, also as part of another error.
uint64_t PendingSeedIn(std::string_view message);
inline constexpr uint64_t kAllSeeds = 0;

class KmsPlugins;

class KmsPlugin {
 public:
  struct Settings {
    std::string name, socket_path;
    absl::Duration timeout;
    bool operator==(const Settings&) const = default;
  };
  // As kube-apiserver's. Tests shorten them.
  struct Timing {
    absl::Duration poll = absl::Minutes(1), poll_after_failure = absl::Seconds(10);
    absl::Duration write_lifetime = absl::Minutes(3);  // of a seed, since the last good Status
    absl::Duration cache_lifetime = absl::Hours(24);
    absl::Duration failure_lifetime = absl::Seconds(1);
  };

  KmsPlugin(KmsPlugins& owner, net::Executor& executor, Settings settings, Timing timing);
  ~KmsPlugin();

  const Settings& settings() const { return settings_; }

  // FAILED_PRECONDITION: there is no seed that may be used.
  absl::StatusOr<std::string> Seal(std::string_view value, std::string_view place);
  struct Opened {
    std::string value;
    bool is_stale = false;  // Seal would use another key
  };
  // IsSeedPending, IsSeedMissing, or INVALID_ARGUMENT for a value that no seed will open.
  absl::StatusOr<Opened> Open(std::string_view stored, std::string_view place);

  // While it is set, Status is polled, and a seed is kept for writing.
  void SetPolling(bool is_polling);
  // The result of the last Status. Starts another if that is old.
  absl::Status CheckHealth();
  struct LastStatus {
    std::string key_id_hash;  // empty: there was none
    absl::Time time;
  };
  LastStatus last_status() const;

 private:
  struct Seed {
    absl::StatusOr<std::string> bytes;  // IsSeedPending while the call runs
    absl::Time expires;
  };
  struct WritingSeed {
    WrappedSeed wrapped;
    std::string bytes;
  };

  absl::StatusOr<std::string> FindSeed(const WrappedSeed& wrapped)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ProbeIfOlderThan(absl::Duration age) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // These run on the plugins' thread.
  void CallPlugin(const char* method, std::string request,
                  absl::AnyInvocable<void(absl::StatusOr<std::string>)> done);
  void Unwrap(const WrappedSeed& wrapped, uint64_t call);
  void Probe();
  void OnStatus(const kmspb::StatusResponse& response);
  void WrapNewSeed(const std::string& key_id, const absl::Status& health);
  void EndProbe(const absl::Status& result);

  KmsPlugins& owner_;
  net::Executor& executor_;
  const Settings settings_;
  const Timing timing_;

  mutable base::Mutex mutex_;
  std::map<WrappedSeed, Seed> seeds_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const WritingSeed> writing_ ABSL_GUARDED_BY(mutex_);
  absl::Time writing_expires_ ABSL_GUARDED_BY(mutex_);
  absl::Status health_ ABSL_GUARDED_BY(mutex_);
  absl::Time probed_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  LastStatus last_status_ ABSL_GUARDED_BY(mutex_);
  bool is_polling_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_probing_ ABSL_GUARDED_BY(mutex_) = false;

  std::unique_ptr<net::Executor::Timer> poll_timer_;
  std::unique_ptr<net::GrpcChannel> channel_;  // last: its end calls back
};

// All plugins that one configuration file has named, and their thread. A plugin and its seeds
// survive a reload of the file.
class KmsPlugins {
 public:
  explicit KmsPlugins(KmsPlugin::Timing timing = {});
  ~KmsPlugins();

  // It lives as long as this.
  KmsPlugin& FindOrAdd(const KmsPlugin::Settings& settings);
  void PollOnly(const std::vector<KmsPlugin*>& plugins);

  // Calls `post`, which must only post, once `seed`, or all that are pending now, have arrived or
  // failed. That takes at most their plugin's timeout.
  void WhenSettled(absl::AnyInvocable<void()> post, uint64_t seed = kAllSeeds);
  // It only grows.
  uint64_t arrived_seeds() const { return arrived_seeds_; }

  // Before the threads of those who wait end. They are dropped.
  void Stop();

 private:
  friend class KmsPlugin;

  std::optional<uint64_t> BeginCall(uint64_t seed);  // nullopt: too many are running
  void EndCall(uint64_t call);

  const KmsPlugin::Timing timing_;
  std::atomic<uint64_t> arrived_seeds_ = 0;
  base::Mutex mutex_;
  std::map<uint64_t, uint64_t> running_ ABSL_GUARDED_BY(mutex_);  // the seed, by call
  uint64_t last_call_ ABSL_GUARDED_BY(mutex_) = 0;
  // By the first and last call that each waits for. Bounded by the requests that are admitted.
  std::map<std::pair<uint64_t, uint64_t>, std::vector<absl::AnyInvocable<void()>>> waiters_
      ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<net::IoThreads> thread_ ABSL_GUARDED_BY(mutex_);  // null: there is no plugin
  std::vector<std::unique_ptr<KmsPlugin>> plugins_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
