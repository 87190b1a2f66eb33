// WebhookToken: a kubeconfig's token, or its tokenFile, which is reread while it is used.
// Threads: any.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"

namespace pintle::server::kube {

class WebhookToken {
 public:
  // The file, if there is one, wins. Null: there is no token.
  static absl::StatusOr<std::shared_ptr<WebhookToken>> Create(std::string token, std::string file);

  // The last good one while the file is unreadable.
  std::string Current();

 private:
  WebhookToken(std::string token, std::string file);

  const std::string file_;
  base::Mutex mutex_;
  std::string token_ ABSL_GUARDED_BY(mutex_);
  absl::Time read_at_ ABSL_GUARDED_BY(mutex_);
  bool is_readable_ ABSL_GUARDED_BY(mutex_) = true;
};

}  // namespace pintle::server::kube
