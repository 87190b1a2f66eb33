#include "server/archive/bucket/s3_bucket.h"

#include <algorithm>
#include <functional>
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
// As long as the AWS CLI waits for a response.
constexpr absl::Duration kSilenceOfPart = absl::Seconds(60);
// S3 may join the parts for several minutes. Amazon's sends spaces meanwhile, but not every server.
constexpr absl::Duration kSilenceOfCompletion = absl::Minutes(15);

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

// Keeps the last response, because small reads tend to lie close together.
class RangeReader {
 public:
  RangeReader(S3Client& client, std::string key) : client_(client), key_(std::move(key)) {}

  // It learns the object's size too.
  absl::Status Fetch(uint64_t offset, size_t bytes) {
    constexpr size_t kMinRangeBytes = size_t{256} << 10;
    const uint64_t first = offset - offset % kMinRangeBytes;
    const uint64_t end = std::max<uint64_t>(offset + bytes, first + kMinRangeBytes);
    const std::string range = absl::StrCat("bytes=", first, "-", end - 1);
    PINTLE_ASSIGN_OR_RETURN(S3Client::Response part,
                            client_.Send({"GET", key_, {}, {{"range", range}}}));
    fetched_ = std::move(part.body);
    // Without the header, the server has sent the whole object.
    const std::string& sent = part.headers["content-range"];
    const bool is_range = absl::SimpleAtoi(sent.substr(sent.find('/') + 1), &size_);
    start_ = is_range ? first : 0;
    if (!is_range) size_ = fetched_.size();
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Read(uint64_t offset, size_t bytes) {
    if (!Has(offset, bytes)) PINTLE_RETURN_IF_ERROR(Fetch(offset, bytes));
    if (Has(offset, bytes)) return fetched_.substr(offset - start_, bytes);
    return absl::UnavailableError(key_ + " was replaced or cut off while it was being read");
  }

  uint64_t size() const { return size_; }

 private:
  bool Has(uint64_t offset, size_t bytes) const {
    return offset >= start_ && offset + bytes <= start_ + fetched_.size();
  }

  S3Client& client_;
  const std::string key_;
  uint64_t size_ = 0;
  uint64_t start_ = 0;  // of fetched_
  std::string fetched_;
};

class S3Bucket final : public ObjectBucket {
 public:
  explicit S3Bucket(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    return Upload({"PUT", KeyOf(path), {}, client_->address().upload_headers, bytes}).status();
  }

  absl::Status PutInParts(const std::string& path, ProduceBytes produce) override {
    Multipart upload{KeyOf(path)};
    std::string part;
    part.reserve(kPartBytes);
    absl::Status done = produce([&](uint64_t, std::string_view bytes) {
      if (part.size() + bytes.size() > kPartBytes) PINTLE_RETURN_IF_ERROR(SendPart(upload, part));
      part += bytes;
      return absl::OkStatus();
    });
    if (upload.id.empty()) {
      PINTLE_RETURN_IF_ERROR(done);
      return Upload(
                 {"PUT", upload.key, {}, client_->address().upload_headers, part, kSilenceOfPart})
          .status();
    }
    if (done.ok()) done = SendPart(upload, part);
    if (done.ok()) done = Complete(upload);
    if (!done.ok())
      client_->Send({"DELETE", upload.key, {{"uploadId", upload.id}}}, S3Client::Purpose::kCleanup)
          .IgnoreError();
    return done;
  }

  absl::StatusOr<ByteSource> Open(const std::string& path) override {
    const auto reader = std::make_shared<RangeReader>(*client_, KeyOf(path));
    PINTLE_RETURN_IF_ERROR(reader->Fetch(0, 0));
    return ByteSource{reader->size(), std::bind_front(&RangeReader::Read, reader)};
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
    const std::map<std::string, std::string> query = {{"partNumber", number},
                                                      {"uploadId", upload.id}};
    PINTLE_ASSIGN_OR_RETURN(auto sent,
                            Upload({"PUT", upload.key, query, {}, bytes, kSilenceOfPart}));
    absl::StrAppend(&upload.parts, "<Part><PartNumber>", number, "</PartNumber><ETag>",
                    sent.headers["etag"], "</ETag></Part>");
    bytes.clear();
    return absl::OkStatus();
  }

  absl::Status Complete(const Multipart& upload) {
    const std::string list =
        "<CompleteMultipartUpload>" + upload.parts + "</CompleteMultipartUpload>";
    PINTLE_ASSIGN_OR_RETURN(
        const auto ended,
        Upload({"POST", upload.key, {{"uploadId", upload.id}}, {}, list, kSilenceOfCompletion}));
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
