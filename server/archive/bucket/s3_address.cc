#include "server/archive/bucket/s3_address.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/advice.h"
#include "base/percent.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

using S3Parameters = std::map<std::string, std::string>;

bool HasOnly(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(c) || punctuation.find(c) != std::string_view::npos;
  });
}

const char* DomainOfPartition(const std::string& region) {
  for (const auto& [prefix, domain] : {std::pair("cn-", "amazonaws.com.cn"),
                                       {"eusc-", "amazonaws.eu"},
                                       {"eu-isoe-", "cloud.adc-e.uk"},
                                       {"us-iso-", "c2s.ic.gov"},
                                       {"us-isob-", "sc2s.sgov.gov"},
                                       {"us-isof-", "csp.hci.ic.gov"}}) {
    if (region.starts_with(prefix)) return domain;
  }
  return "amazonaws.com";
}

// `service`: "s3" or "sts". As in AWS's SDKs, variables come before the profile, and in each, the
// service's own setting before the one for all services.
std::string EndpointOfService(const std::string& service,
                              const std::vector<std::string>& environment,
                              const AwsProfile& profile) {
  for (const std::string& url :
       {VariableIn(environment, "AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service)),
        VariableIn(environment, "AWS_ENDPOINT_URL"), profile.Get(service + ".endpoint_url")}) {
    if (!url.empty()) return url;
  }
  return profile.Get("endpoint_url");
}

S3Parameters DefaultS3Parameters(const std::vector<std::string>& environment,
                                 const AwsProfile& profile) {
  const auto first = [&](std::initializer_list<const char*> variables, const char* setting) {
    const std::string value = FirstVariableIn(environment, variables);
    return value.empty() ? profile.Get(setting) : value;
  };
  return {{"endpoint", EndpointOfService("s3", environment, profile)},
          {"region", first({"AWS_REGION", "AWS_DEFAULT_REGION"}, "region")},
          {"ca-file", first({"AWS_CA_BUNDLE"}, "ca_bundle")},
          {"addressing", ""},
          {"sse", ""},
          {"sse-kms-key-id", ""}};
}

absl::Status ReadS3Query(const std::string& query, S3Parameters& parameters) {
  const std::vector<std::string> pairs = absl::StrSplit(query, '&', absl::SkipEmpty());
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    const auto known = parameters.find(pair.substr(0, equals));
    std::string value;
    if (known == parameters.end() || equals == std::string::npos ||
        !base::PercentDecode(pair.substr(equals + 1), /*plus_is_space=*/false, value)) {
      return BadArchiveUrl(
          "its parameters are endpoint, region, ca-file, addressing, sse and sse-kms-key-id");
    }
    known->second = value;
  }
  return absl::OkStatus();
}

absl::Status SetEndpoint(std::string url, S3Address::Root& endpoint) {
  if (url.empty()) return absl::OkStatus();
  while (url.ends_with('/')) url.pop_back();
  if (url.starts_with("http://")) endpoint.scheme = "http://";
  if (!url.starts_with(endpoint.scheme))
    return BadArchiveUrl("the endpoint must begin with https:// or http://");
  const std::string rest = url.substr(endpoint.scheme.size()) + "/";
  endpoint.host = absl::AsciiStrToLower(absl::StripSuffix(
      rest.substr(0, rest.find('/')), endpoint.scheme == "http://" ? ":80" : ":443"));
  endpoint.path = rest.substr(rest.find('/'));
  if (!endpoint.host.empty() && HasOnly(rest, ".-_:[]/")) return absl::OkStatus();
  return BadArchiveUrl("the endpoint must be a host and a port");
}

// A profile also serves other buckets, so its style applies only where it can, as in AWS's SDKs.
absl::Status SetAddressing(const std::string& style, const AwsProfile& profile,
                           S3Address& address) {
  const std::string& host = address.endpoint.host;
  const bool is_ip =
      host.starts_with('[') || (!host.empty() && std::ranges::none_of(host, absl::ascii_isalpha));
  if (style.empty() || style == "auto") {
    const std::string preferred = style.empty() ? profile.Get("addressing_style") : "";
    const bool is_wanted = host.empty() ? preferred != "path" : preferred == "virtual";
    // Certificates match no name with a dot, and Amazon's oldest buckets are no host names.
    address.has_bucket_in_host = is_wanted && !is_ip && HasOnly(address.bucket, "-") &&
                                 std::ranges::none_of(address.bucket, absl::ascii_isupper);
    return absl::OkStatus();
  }
  if (style == "path") return absl::OkStatus();
  if (style != "virtual") return BadArchiveUrl("addressing must be virtual, path or auto");
  if (is_ip)
    return BadArchiveUrl("virtual addressing needs a host name as the endpoint, not an IP address");
  address.has_bucket_in_host = true;
  return absl::OkStatus();
}

absl::Status SetServerSideEncryption(std::string kind, const std::string& key, S3Address& address) {
  if (kind.empty() && key.empty()) return absl::OkStatus();
  if (kind.empty()) kind = "aws:kms";
  if (kind != "AES256" && kind != "aws:kms" && kind != "aws:kms:dsse")
    return BadArchiveUrl("sse must be AES256, aws:kms or aws:kms:dsse");
  address.upload_headers["x-amz-server-side-encryption"] = kind;
  if (key.empty()) return absl::OkStatus();
  if (kind == "AES256") return BadArchiveUrl("sse-kms-key-id needs sse=aws:kms");
  if (!std::ranges::all_of(key, absl::ascii_isgraph))
    return BadArchiveUrl("sse-kms-key-id is malformed");
  address.upload_headers["x-amz-server-side-encryption-aws-kms-key-id"] = key;
  return absl::OkStatus();
}

}  // namespace

absl::Status BadArchiveUrl(const std::string& why) {
  return base::WithAdvice(
      absl::InvalidArgumentError("invalid archive URL: " + why),
      "Use a directory, or s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=REGION.");
}

bool IsRegionName(std::string_view text) { return !text.empty() && HasOnly(text, "-_"); }

absl::StatusOr<S3Address> S3Address::Parse(const std::string& url,
                                           const std::vector<std::string>& environment,
                                           const AwsProfile& profile) {
  const std::pair<std::string, std::string> halves =
      absl::StrSplit(url.substr(kS3Scheme.size()), absl::MaxSplits('?', 1));
  const std::vector<std::string> parts = absl::StrSplit(halves.first, '/', absl::SkipEmpty());
  if (parts.empty() || halves.first.starts_with('/')) return BadArchiveUrl("it names no bucket");
  S3Parameters parameters = DefaultS3Parameters(environment, profile);
  std::string own_region = parameters["region"];  // the bucket may be in another
  PINTLE_RETURN_IF_ERROR(ReadS3Query(halves.second, parameters));
  S3Address address;
  address.bucket = parts.front();
  for (const std::string& part : parts) {
    if (!HasOnly(part, "._-") || part == "." || part == "..")
      return BadArchiveUrl("the bucket and prefix may have letters, digits, '.', '_' and '-'");
    if (&part != &parts.front()) address.prefix += part + "/";
  }
  address.region = parameters["region"].empty() ? "us-east-1" : parameters["region"];
  if (!IsRegionName(address.region)) return BadArchiveUrl("the region is malformed");
  if (!IsRegionName(own_region)) own_region = address.region;
  address.sts_url = EndpointOfService("sts", environment, profile);
  if (address.sts_url.empty())
    address.sts_url = absl::StrCat("https://sts.", own_region, ".", DomainOfPartition(own_region));
  address.ca_file = parameters["ca-file"];
  PINTLE_RETURN_IF_ERROR(SetEndpoint(parameters["endpoint"], address.endpoint));
  PINTLE_RETURN_IF_ERROR(SetAddressing(parameters["addressing"], profile, address));
  PINTLE_RETURN_IF_ERROR(
      SetServerSideEncryption(parameters["sse"], parameters["sse-kms-key-id"], address));
  return address;
}

S3Address::Root S3Address::RootIn(const std::string& actual_region) const {
  Root root = endpoint;
  if (root.host.empty())
    root.host = absl::StrCat("s3.", actual_region, ".", DomainOfPartition(region));
  if (has_bucket_in_host) {
    root.host.insert(0, bucket + ".");
  } else {
    root.path += bucket + "/";
  }
  return root;
}

bool S3Address::IsLoopback() const {
  const std::string name = endpoint.host.substr(0, endpoint.host.find(':'));
  return name == "localhost" || name.ends_with(".localhost") || name.starts_with("127.") ||
         endpoint.host.starts_with("[::1]");
}

}  // namespace pintle::server::archive
