#include "server/startup/reloader.h"

#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/monotonic_clock.h"
#include "base/small_file.h"
#include "server/logging/logging.h"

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

}  // namespace

void Reloader::Add(std::string what, const std::string& path,
                   std::function<absl::Status()> reload) {
  if (!path.empty())
    files_.push_back({std::move(what), path, std::move(reload), TextOrEmpty(path)});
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
