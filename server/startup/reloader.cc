#include "server/startup/reloader.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/kube/request/config_object.h"
#include "server/logging/logging.h"

namespace pintle::server {
namespace {

constexpr absl::Duration kReloadInterval = absl::Seconds(2);

// A file that is gone counts as empty. So does a pipe, which can be read only once.
std::string TextOrEmpty(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return {};
  return kube::ReadConfigText(path).value_or("");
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
    if (text == file.text) continue;
    file.text = std::move(text);
    if (const absl::Status status = file.reload(); status.ok()) {
      Log(spdlog::level::info, absl::StrCat("reloaded ", file.what), {{"file", file.path}});
    } else {
      Log(spdlog::level::err,
          absl::StrCat("failed to reload ", file.what, "; keeping the previous one"),
          {{"error", std::string(status.message())}});
    }
  }
}

}  // namespace pintle::server
