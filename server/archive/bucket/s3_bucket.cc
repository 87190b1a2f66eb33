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

constexpr size_t kPartBytes = size_t{32} << 20;  // S3 takes 10,000 parts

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

class S3Bucket final : public ObjectBucket {
 public:
  explicit S3Bucket(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    return Upload({"PUT", KeyOf(path), {}, client_->address().upload_headers, bytes}).status();
  }

  absl::Status PutInParts(const std::string& path,
                          absl::FunctionRef<absl::Status(Write)> produce) override {
    Multipart upload{KeyOf(path)};
    std::string part;
    part.reserve(kPartBytes);
    absl::Status done = produce([&](uint64_t, std::string_view bytes) {
      if (part.size() + bytes.size() > kPartBytes) PINTLE_RETURN_IF_ERROR(SendPart(upload, part));
      part += bytes;
      return absl::OkStatus();
    });
    if (upload.id.empty()) return done.ok() ? Put(path, part) : done;
    if (done.ok()) done = SendPart(upload, part);
    if (done.ok()) done = Complete(upload);
    if (!done.ok()) client_->Send({"DELETE", upload.key, {{"uploadId", upload.id}}}).IgnoreError();
    return done;
  }

  absl::Status GetInParts(const std::string& path, Write write) override {
    for (uint64_t offset = 0, size = 1; offset < size;) {
      const std::string range = absl::StrCat("bytes=", offset, "-", offset + kPartBytes - 1);
      PINTLE_ASSIGN_OR_RETURN(S3Client::Response part,
                              client_->Send({"GET", KeyOf(path), {}, {{"range", range}}}));
      PINTLE_RETURN_IF_ERROR(write(offset, part.body));
      offset += part.body.size();
      // Without the header, the server has sent the whole object.
      const std::string& sent = part.headers["content-range"];
      if (part.body.empty() || !absl::SimpleAtoi(sent.substr(sent.find('/') + 1), &size)) break;
    }
    return absl::OkStatus();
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
  struct Multipart {
    std::string key;
    std::string id{};     // empty: it has not begun
    std::string parts{};  // in XML
    int count = 0;
  };

  absl::StatusOr<S3Client::Response> Upload(S3Request request) {
    request.headers["content-type"] = "application/octet-stream";
    // Object Lock requires it, and some servers check no other hash.
    if (const std::string md5 = crypto::Md5(request.body); !md5.empty())
      request.headers["content-md5"] = absl::Base64Escape(md5);
    return client_->Send(request);
  }

  // Empties `bytes`.
  absl::Status SendPart(Multipart& upload, std::string& bytes) {
    if (upload.id.empty()) {
      PINTLE_ASSIGN_OR_RETURN(
          const auto begun,
          Upload({"POST", upload.key, {{"uploads", ""}}, client_->address().upload_headers}));
      upload.id = XmlTextAt(begun.xml, "/InitiateMultipartUploadResult/UploadId");
      if (upload.id.empty())
        return absl::UnavailableError("the server has begun no multipart upload");
    }
    const std::string number = absl::StrCat(++upload.count);
    PINTLE_ASSIGN_OR_RETURN(
        auto sent,
        Upload({"PUT", upload.key, {{"partNumber", number}, {"uploadId", upload.id}}, {}, bytes}));
    absl::StrAppend(&upload.parts, "<Part><PartNumber>", number, "</PartNumber><ETag>",
                    sent.headers["etag"], "</ETag></Part>");
    bytes.clear();
    return absl::OkStatus();
  }

  absl::Status Complete(const Multipart& upload) {
    const std::string list =
        "<CompleteMultipartUpload>" + upload.parts + "</CompleteMultipartUpload>";
    PINTLE_ASSIGN_OR_RETURN(const auto ended,
                            Upload({"POST", upload.key, {{"uploadId", upload.id}}, {}, list}));
    // S3 sends the status before it has joined the parts.
    if (HasXmlRoot(ended.xml, "/CompleteMultipartUploadResult")) return absl::OkStatus();
    return absl::UnavailableError("the server has not confirmed the multipart upload");
  }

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

absl::StatusOr<std::unique_ptr<ObjectBucket>> OpenS3Bucket(const Location& location) {
  absl::StatusOr<AwsProfile> profile =
      AwsProfile::Read(location.credentials_file, location.environment);
  PINTLE_ASSIGN_OR_RETURN(S3Address address, S3Address::Parse(location.url, location.environment,
                                                              profile.value_or(AwsProfile())));
  PINTLE_RETURN_IF_ERROR(profile.status());
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<CurlClient> curl,
                          CurlClient::Create(address.ca_file, location.environment));
  return std::make_unique<S3Bucket>(std::make_unique<S3Client>(
      location, std::move(address), *std::move(profile), std::move(curl)));
}

}  // namespace pintle::server::archive
