// S3Address: what an s3:// URL says about a bucket (docs/archive.md has the parameters). A plain
// value.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/bucket/aws_profile.h"

namespace pintle::server::archive {

inline constexpr std::string_view kS3Scheme = "s3://";

// INVALID_ARGUMENT. The URL is not repeated: it may hold a password by mistake.
absl::Status BadArchiveUrl(const std::string& why);
bool IsRegionName(std::string_view text);

struct S3Address {
  struct Root {
    std::string scheme;  // with "://"
    std::string host;    // with a port, unless that is the default
    std::string path;    // with a final slash

    std::string Url() const { return scheme + host + path; }
  };

  // `url` begins with kS3Scheme. The variables, and then the profile, have the defaults.
  static absl::StatusOr<S3Address> Parse(const std::string& url,
                                         const std::vector<std::string>& environment,
                                         const AwsProfile& profile);

  // Of the bucket, without the prefix.
  Root RootIn(const std::string& actual_region) const;
  bool IsLoopback() const;

  std::string bucket;
  std::string prefix;  // empty, or with a final slash
  std::string region;
  Root endpoint{"https://", "", "/"};  // without a host: Amazon's
  bool has_bucket_in_host = false;
  std::string sts_url;  // where a web identity gets its credentials
  std::string ca_file;
  std::map<std::string, std::string> upload_headers;
};

}  // namespace pintle::server::archive
