#include "server/archive/bucket/s3_bucket.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/crypto/digest.h"
#include "base/status_macros.h"
#include "server/archive/bucket/s3_client.h"

namespace pintle::server::archive {
namespace {

void AddListedEntries(const XmlTexts& page, const std::string& prefix, Listing& listing) {
  Listing::File file;
  for (const auto& [path, text] : page) {
    const std::string name = text.starts_with(prefix) ? text.substr(prefix.size()) : "";
    if (path == "/ListBucketResult/Contents/Key") file.name = name;
    if (path == "/ListBucketResult/Contents/Size" && !absl::SimpleAtoi(text, &file.bytes))
      file.bytes = 0;
    if (path == "/ListBucketResult/Contents" && !file.name.empty())
      listing.files.push_back(std::exchange(file, {}));
    if (path == "/ListBucketResult/CommonPrefixes/Prefix" && name.size() > 1)
      listing.directories.push_back(name.substr(0, name.size() - 1));
  }
}

class S3Bucket final : public Bucket {
 public:
  explicit S3Bucket(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    S3Request request{"PUT", KeyOf(path), {}, client_->address().upload_headers, bytes};
    request.headers["content-type"] = "application/octet-stream";
    // Object Lock requires it, and some servers check no other hash.
    if (const std::string md5 = crypto::Md5(bytes); !md5.empty())
      request.headers["content-md5"] = absl::Base64Escape(md5);
    return client_->Send(request).status();
  }

  absl::StatusOr<std::string> Get(const std::string& path) override {
    PINTLE_ASSIGN_OR_RETURN(S3Client::Response response, client_->Send({"GET", KeyOf(path)}));
    return std::move(response.body);
  }

  absl::Status Remove(const std::string& path) override {
    const absl::Status removed = client_->Send({"DELETE", KeyOf(path)}).status();
    return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
  }

  absl::StatusOr<Listing> List(const std::string& directory) override {
    constexpr int kMaxPages = 10'000;
    const std::string prefix = KeyOf(directory.empty() ? "" : directory + "/");
    Listing listing;
    std::string token;
    for (int pages = 0; pages < kMaxPages; ++pages) {
      PINTLE_ASSIGN_OR_RETURN(const XmlTexts page, ListPage(prefix, token));
      AddListedEntries(page, prefix, listing);
      if (XmlTextAt(page, "/ListBucketResult/IsTruncated") != "true") return listing;
      token = XmlTextAt(page, "/ListBucketResult/NextContinuationToken");
      if (token.empty() || listing.files.size() + listing.directories.size() > kMaxListedEntries)
        break;
    }
    return absl::UnavailableError(absl::StrCat("the listing of ", prefix, " has no end"));
  }

  void Cancel() override { client_->Cancel(); }
  bool LeavesMachine() override { return !client_->address().IsLoopback(); }

 private:
  std::string KeyOf(const std::string& path) const { return client_->address().prefix + path; }

  absl::StatusOr<XmlTexts> ListPage(const std::string& prefix, const std::string& token) {
    S3Request request{"GET", "", {{"delimiter", "/"}, {"list-type", "2"}}};
    if (!prefix.empty()) request.query["prefix"] = prefix;
    if (!token.empty()) request.query["continuation-token"] = token;
    PINTLE_ASSIGN_OR_RETURN(S3Client::Response response, client_->Send(request));
    return std::move(response.xml);
  }

  const std::unique_ptr<S3Client> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Bucket>> OpenS3Bucket(const Location& location) {
  absl::StatusOr<AwsProfile> profile =
      AwsProfile::Read(location.credentials_file, location.environment);
  PINTLE_ASSIGN_OR_RETURN(S3Address address, S3Address::Parse(location.url, location.environment,
                                                              profile.value_or(AwsProfile())));
  PINTLE_RETURN_IF_ERROR(profile.status());
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<CurlClient> curl, CurlClient::Create(address.ca_file));
  return std::make_unique<S3Bucket>(std::make_unique<S3Client>(
      location, std::move(address), *std::move(profile), std::move(curl)));
}

}  // namespace pintle::server::archive
