#include "server/kube/webhook/webhook_token.h"

#include <utility>

#include "base/log.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

absl::StatusOr<std::string> CheckedWebhookToken(std::string token, const std::string& file) {
  if (!file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadTextFile(file));
    token = Trim(text);
  }
  if (token.find_first_of("\r\n") != std::string::npos)
    return absl::InvalidArgumentError("the token has a line break");
  return token;
}

}  // namespace

WebhookToken::WebhookToken(std::string token, std::string file)
    : file_(std::move(file)), token_(std::move(token)), read_at_(base::MonotonicNow()) {}

absl::StatusOr<std::shared_ptr<WebhookToken>> WebhookToken::Create(std::string token,
                                                                   std::string file) {
  PINTLE_ASSIGN_OR_RETURN(token, CheckedWebhookToken(std::move(token), file));
  if (token.empty() && file.empty()) return std::shared_ptr<WebhookToken>();
  return std::shared_ptr<WebhookToken>(new WebhookToken(std::move(token), std::move(file)));
}

std::string WebhookToken::Current() {
  constexpr absl::Duration kRereadAfter = absl::Seconds(2);
  const base::MutexLock lock(mutex_);
  if (file_.empty() || base::MonotonicNow() - read_at_ < kRereadAfter) return token_;
  read_at_ = base::MonotonicNow();
  absl::StatusOr<std::string> token = CheckedWebhookToken("", file_);
  const bool was_readable = std::exchange(is_readable_, token.ok() && !token->empty());
  if (is_readable_) {
    token_ = *std::move(token);
  } else if (was_readable) {
    base::LogWarning("{} is empty or unreadable, so its last token is still used", file_);
  }
  return token_;
}

}  // namespace pintle::server::kube
