// AWS Signature Version 4 for S3, as in "Signature Calculations for the Authorization Header:
// Transferring Payload in a Single Chunk". Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::server::archive {

struct S3Credentials {
  std::string key_id;
  std::string secret;
  std::string session_token{};

  bool operator==(const S3Credentials&) const = default;
};

struct S3Request {
  std::string method;
  std::string path;  // neither this nor the query is escaped
  std::map<std::string, std::string> query{};
  std::map<std::string, std::string> headers{};  // with lowercase names
  std::string_view body{};
  absl::Duration max_silence{};  // as in CurlClient::Request

  // The path and the query, escaped as they are signed.
  std::string Target() const;
};

// Adds `authorization` and the headers that it requires. `request` has a `host` header.
void SignS3Request(const S3Credentials& credentials, const std::string& region, absl::Time now,
                   S3Request& request);

}  // namespace pintle::server::archive
