#include "server/archive/bucket/location.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/percent.h"
#include "base/status_macros.h"
#include "server/archive/bucket/directory_bucket.h"
#include "server/archive/bucket/s3_bucket.h"

namespace pintle::server::archive {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr std::string_view kFileScheme = "file://";

// The URL is not repeated: it may hold a password by mistake.
absl::Status BadArchiveUrl(const std::string& why) {
  return base::WithAdvice(
      absl::InvalidArgumentError("invalid archive URL: " + why),
      "Use a directory, or s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=REGION.");
}

bool HasOnly(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(c) || punctuation.find(c) != std::string_view::npos;
  });
}

absl::StatusOr<std::map<std::string, std::string>> S3Parameters(
    const std::string& query, const std::vector<std::string>& environment) {
  std::map<std::string, std::string> parameters = {
      {"endpoint", VariableIn(environment, "AWS_ENDPOINT_URL")},
      {"region", VariableIn(environment, "AWS_REGION")},
      {"ca-file", VariableIn(environment, "AWS_CA_BUNDLE")}};
  const std::vector<std::string> pairs = absl::StrSplit(query, '&', absl::SkipEmpty());
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    const auto known = parameters.find(pair.substr(0, equals));
    std::string value;
    if (known == parameters.end() || equals == std::string::npos ||
        !base::PercentDecode(pair.substr(equals + 1), /*plus_is_space=*/false, value))
      return BadArchiveUrl("its parameters are endpoint, region and ca-file");
    known->second = value;
  }
  return parameters;
}

absl::Status SetEndpoint(std::string endpoint, const std::string& bucket, S3Options& options) {
  if (endpoint.empty()) {
    const std::string host = absl::StrCat("s3.", options.region, ".amazonaws.com");
    // AWS's certificates do not match a bucket's name with a dot.
    options.bucket_url = bucket.find('.') == std::string::npos
                             ? absl::StrCat("https://", bucket, ".", host)
                             : absl::StrCat("https://", host, "/", bucket);
    return absl::OkStatus();
  }
  while (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.starts_with("http://") && !endpoint.starts_with("https://"))
    return BadArchiveUrl("the endpoint must begin with https:// or http://");
  const std::string host = endpoint.substr(endpoint.find("//") + 2);
  if (!HasOnly(host, ".-_:[]/")) return BadArchiveUrl("the endpoint must be a host and a port");
  const std::string name = host.substr(0, host.find_first_of(":/"));
  options.is_loopback =
      name == "localhost" || name.starts_with("127.") || host.starts_with("[::1]");
  options.bucket_url = absl::StrCat(endpoint, "/", bucket);
  return absl::OkStatus();
}

absl::StatusOr<S3Options> S3OptionsOf(const Location& location) {
  const std::pair<std::string, std::string> url =
      absl::StrSplit(location.url.substr(kS3Scheme.size()), absl::MaxSplits('?', 1));
  const std::vector<std::string> parts = absl::StrSplit(url.first, '/', absl::SkipEmpty());
  if (parts.empty() || url.first.starts_with('/')) return BadArchiveUrl("it names no bucket");
  PINTLE_ASSIGN_OR_RETURN(auto parameters, S3Parameters(url.second, location.environment));
  S3Options options;
  for (const std::string& part : parts) {
    if (!HasOnly(part, "._-") || part == "." || part == "..")
      return BadArchiveUrl("the bucket and prefix may have letters, digits, '.', '_' and '-'");
    if (&part != &parts.front()) options.prefix += part + "/";
  }
  options.region = parameters["region"].empty() ? "us-east-1" : parameters["region"];
  if (!HasOnly(options.region, "-_")) return BadArchiveUrl("the region is malformed");
  options.ca_file = parameters["ca-file"];
  PINTLE_RETURN_IF_ERROR(SetEndpoint(parameters["endpoint"], parts.front(), options));
  options.credentials = [location] {
    return ReadS3Credentials(location.credentials_file, location.environment);
  };
  return options;
}

}  // namespace

std::optional<std::string> DirectoryOf(const std::string& url) {
  if (url.starts_with(kFileScheme)) return url.substr(kFileScheme.size());
  // "s3:/bucket" and "host:/export" are mistakes, not relative paths.
  const size_t colon = url.find(':');
  if (colon != std::string::npos && colon < url.find('/')) return std::nullopt;
  return url;
}

absl::StatusOr<std::unique_ptr<Bucket>> OpenBucket(const Location& location) {
  if (const std::optional<std::string> directory = DirectoryOf(location.url)) {
    if (directory->empty()) return BadArchiveUrl("it names no directory");
    return MakeDirectoryBucket(*directory, location.data_dir);
  }
  if (!location.url.starts_with(kS3Scheme)) return BadArchiveUrl("its scheme is not s3 or file");
  PINTLE_ASSIGN_OR_RETURN(S3Options options, S3OptionsOf(location));
  return MakeS3Bucket(std::move(options));
}

}  // namespace pintle::server::archive
