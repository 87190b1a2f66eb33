// S3Failure: why a request failed, and whether to repeat it, by S3's "Error Responses" and the
// standard retry mode of AWS's SDKs. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/bucket/curl_client.h"
#include "server/archive/bucket/s3_xml.h"

namespace pintle::server::archive {

struct S3Failure {
  enum class Retry : uint8_t {
    kNever,
    kIfEverWorked,  // otherwise a setting is wrong
    kBriefly,       // a setting may be wrong; as kAlways once a request has worked
    kAlways,
  };

  // `status`: of CurlClient::Send.
  static S3Failure OfTransport(const absl::Status& status);
  // nullopt: it has succeeded. `xml`: its body. `signed_at`: the request's date.
  static std::optional<S3Failure> OfResponse(const CurlClient::Response& response,
                                             const XmlTexts& xml, absl::Time signed_at);

  std::string text;
  Retry retry = Retry::kNever;
  absl::Duration retry_after{};
  bool is_absent = false;
  bool rejects_credentials = false;
  // What the next attempt should be signed with.
  std::optional<absl::Time> server_time{};
  std::string region{};
};

}  // namespace pintle::server::archive
