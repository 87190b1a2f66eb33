#include "server/archive/bucket/s3_failure.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "server/archive/bucket/s3_address.h"

namespace pintle::server::archive {
namespace {

bool IsCodeAmong(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

bool IsTransientS3Error(int64_t status, const std::string& code) {
  if (status >= 500) return status != 501 && status != 505;
  // S3 may fail after it has sent the status.
  return status / 100 == 2 || status == 408 || status == 429 ||
         IsCodeAmong(code, {"BadDigest", "ConditionalRequestConflict", "IncompleteBody",
                            "InternalError", "KMS.ThrottlingException", "OperationAborted",
                            "PriorRequestNotComplete", "RequestLimitExceeded", "RequestThrottled",
                            "RequestTimeout", "RequestTimeoutException", "ServiceUnavailable",
                            "SlowDown", "TemporaryRedirect", "Throttling", "ThrottlingException",
                            "XAmzContentSHA256Mismatch"});
}

std::optional<absl::Time> TimeOfServer(const CurlClient::Response& response, const XmlTexts& xml) {
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, XmlTextAt(xml, "/Error/ServerTime"), &time, nullptr) ||
      absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", response.Header("date"), &time, nullptr))
    return time;
  return std::nullopt;
}

}  // namespace

S3Failure S3Failure::OfTransport(const absl::Status& status) {
  S3Failure failure{std::string(status.message())};
  if (absl::IsNotFound(status)) failure.retry = Retry::kBriefly;
  if (absl::IsUnavailable(status)) failure.retry = Retry::kAlways;
  return failure;
}

std::optional<S3Failure> S3Failure::OfResponse(const CurlClient::Response& response,
                                               const XmlTexts& xml, absl::Time signed_at) {
  constexpr size_t kQuotedBytes = 300;
  constexpr absl::Duration kToleratedSkew = absl::Minutes(4);
  if (response.status / 100 == 2 && !HasXmlRoot(xml, "/Error")) return std::nullopt;
  const std::string code = XmlTextAt(xml, "/Error/Code");
  const std::string said = absl::StrCat(code, " ", XmlTextAt(xml, "/Error/Message"));
  S3Failure failure{
      absl::StrCat("status ", response.status, " ", absl::CEscape(said.substr(0, kQuotedBytes)))};
  absl::RemoveExtraAsciiWhitespace(&failure.text);
  if (IsTransientS3Error(response.status, code)) failure.retry = Retry::kAlways;
  failure.is_absent = code == "NoSuchKey" && failure.retry == Retry::kNever;
  if (uint32_t seconds = 0; absl::SimpleAtoi(response.Header("retry-after"), &seconds))
    failure.retry_after = absl::Seconds(seconds);

  const bool is_expired = IsCodeAmong(code, {"ExpiredToken", "TokenRefreshRequired"});
  const bool is_skewed = IsCodeAmong(code, {"RequestTimeTooSkewed", "RequestExpired"});
  if (is_expired || is_skewed) failure.retry = Retry::kBriefly;
  // Other servers have other codes for both.
  const bool is_denied = response.status == 401 || response.status == 403;
  failure.rejects_credentials = is_expired || code == "InvalidToken" || (is_denied && !is_skewed);
  const std::optional<absl::Time> time = TimeOfServer(response, xml);
  if (is_skewed || ((is_denied || response.status == 400) && time &&
                    absl::AbsDuration(*time - signed_at) > kToleratedSkew))
    failure.server_time = time;

  if (response.status / 100 != 3 && response.status != 400) return failure;
  for (const std::string& region :
       {XmlTextAt(xml, "/Error/Region"), response.Header("x-amz-bucket-region")}) {
    if (IsRegionName(region)) failure.region = region;
  }
  return failure;
}

}  // namespace pintle::server::archive
