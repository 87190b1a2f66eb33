#include "server/process/api/reloader.h"

#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/crypto/digest.h"
#include "base/monotonic_clock.h"
#include "base/small_file.h"
#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

constexpr absl::Duration kReloadInterval = absl::Seconds(2), kRetryInterval = absl::Minutes(1);
constexpr int64_t kRetriesBeforeError = 3;

// A file that is gone counts as empty. So does a pipe, which can be read only once.
std::string TextOfFile(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return {};
  return base::ReadOrEmpty(path);
}

// Of a directory: the names and hashes of its files.
std::string TextOrEmpty(const std::string& path) {
  std::set<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error))
    files.insert(absl::StrCat(entry->path().string(), ":",
                              std::hash<std::string>()(TextOfFile(entry->path()))));
  return files.empty() ? TextOfFile(path) : absl::StrJoin(files, "\n");
}

std::string HashLabel(const std::string& text) {
  return "sha256:" + absl::BytesToHexString(crypto::Sha256(text));
}

}  // namespace

void Reloader::Add(std::string what, const std::string& path, std::function<absl::Status()> reload,
                   std::string metric) {
  if (path.empty()) return;
  files_.push_back(
      {std::move(what), path, std::move(metric), std::move(reload), TextOrEmpty(path)});
  const File& file = files_.back();
  const base::MutexLock lock(mutex_);
  if (!file.metric.empty()) reloads_[file.metric].applied_hash = HashLabel(file.text);
}

void Reloader::Count(const File& file, bool succeeded) {
  if (file.metric.empty()) return;
  const base::MutexLock lock(mutex_);
  Reloads& reloads = reloads_[file.metric];
  Outcomes& outcomes = succeeded ? reloads.successes : reloads.failures;
  outcomes = {outcomes.count + 1, absl::Now()};
  if (succeeded) reloads.applied_hash = HashLabel(file.text);
}

void Reloader::AddMetrics(const std::string& member_name, metrics::Page& page) const {
  const std::pair<std::string, std::string> server("apiserver_id_hash", HashLabel(member_name));
  const base::MutexLock lock(mutex_);
  for (const auto& [metric, reloads] : reloads_) {
    const std::string stem = absl::StrCat("apiserver_", metric, "_config_controller_");
    page.Gauge(stem + "last_config_info", "The SHA-256 of the file that is in force.", 1,
               {server, {"hash", reloads.applied_hash}});
    for (const auto& [status, outcomes] :
         {std::pair("success", reloads.successes), {"failure", reloads.failures}}) {
      if (outcomes.count == 0) continue;
      page.Counter(stem + "automatic_reloads_total", "Reloads of the file, by result.",
                   static_cast<double>(outcomes.count), {server, {"status", status}});
      page.Gauge(stem + "automatic_reload_last_timestamp_seconds",
                 "When the file was last reloaded, by result.",
                 absl::ToDoubleSeconds(outcomes.last - absl::UnixEpoch()),
                 {server, {"status", status}});
    }
  }
}

void Reloader::Start(net::Executor& executor) {
  if (!files_.empty()) executor.Post([this, &executor] { Look(executor); });
}

void Reloader::Look(net::Executor& executor) {
  timer_ = executor.After(kReloadInterval, [this, &executor] { Look(executor); });
  for (File& file : files_) {
    std::string text = TextOrEmpty(file.path);
    if (text != file.text) {
      file.failures = 0;
    } else if (file.failures == 0 || base::MonotonicNow() < file.retry_at) {
      continue;
    }
    file.text = std::move(text);
    const absl::Status status = file.reload();
    const bool is_pending = absl::IsUnavailable(status);
    file.failures = status.ok() ? 0 : file.failures + 1;
    // A file that it names may have been missing.
    file.retry_at = is_pending ? base::MonotonicNow() : base::MonotonicNow() + kRetryInterval;
    if (!is_pending || file.failures >= kRetriesBeforeError) Count(file, status.ok());
    if (status.ok()) {
      Log(spdlog::level::info, absl::StrCat("reloaded ", file.what), {{"file", file.path}});
    } else if (file.failures == (is_pending ? kRetriesBeforeError : 1)) {
      Log(spdlog::level::err,
          absl::StrCat("failed to reload ", file.what, "; keeping the previous one"),
          {{"error", std::string(status.message())}});
    }
  }
}

}  // namespace pintle::server
