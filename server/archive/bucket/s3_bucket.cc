#include "server/archive/bucket/s3_bucket.h"

#include <expat.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/percent.h"
#include "base/status_macros.h"
#include "server/archive/bucket/curl_client.h"

namespace pintle::server::archive {
namespace {

// The text of each element with its path, as in "/Error/Code", in the order in which they end.
using XmlTexts = std::vector<std::pair<std::string, std::string>>;

std::optional<XmlTexts> ParseXml(std::string_view xml) {
  constexpr size_t kMaxXmlBytes = size_t{16} << 20;
  constexpr size_t kMaxPathBytes = 200;
  struct State {
    XML_Parser parser;
    std::string path{};
    std::string text{};
    XmlTexts texts{};
  };
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
      XML_ParserCreate(nullptr), XML_ParserFree);
  if (parser == nullptr || xml.size() > kMaxXmlBytes) return std::nullopt;
  State state{parser.get()};
  XML_SetUserData(parser.get(), &state);
  XML_SetElementHandler(
      parser.get(),
      [](void* data, const char* name, const char**) {
        State& own = *static_cast<State*>(data);
        absl::StrAppend(&own.path, "/", name);
        own.text.clear();
        if (own.path.size() > kMaxPathBytes) XML_StopParser(own.parser, XML_FALSE);
      },
      [](void* data, const char*) {
        State& own = *static_cast<State*>(data);
        own.texts.emplace_back(own.path, std::exchange(own.text, {}));
        own.path.resize(own.path.rfind('/'));
      });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int size) {
    static_cast<State*>(data)->text.append(text, static_cast<size_t>(size));
  });
  if (XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), XML_TRUE) != XML_STATUS_OK)
    return std::nullopt;
  return std::move(state.texts);
}

std::string XmlTextAt(const XmlTexts& texts, std::string_view path) {
  const auto found = std::ranges::find(texts, path, &XmlTexts::value_type::first);
  return found == texts.end() ? "" : found->second;
}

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
  S3Bucket(S3Options options, std::unique_ptr<CurlClient> client)
      : options_(std::move(options)), client_(std::move(client)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    return Send({"PUT", UrlOf(path), bytes}).status();
  }

  absl::StatusOr<std::string> Get(const std::string& path) override {
    return Send({"GET", UrlOf(path), {}});
  }

  absl::Status Remove(const std::string& path) override {
    const absl::Status removed = Send({"DELETE", UrlOf(path), {}}).status();
    return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
  }

  absl::StatusOr<Listing> List(const std::string& directory) override {
    constexpr int kMaxPages = 10'000;
    const std::string prefix = options_.prefix + (directory.empty() ? "" : directory + "/");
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
    return absl::UnavailableError(absl::StrCat("the listing of ", UrlOf(directory), " has no end"));
  }

  void Cancel() override { client_->Cancel(); }
  bool LeavesMachine() override { return !options_.is_loopback; }

 private:
  std::string UrlOf(const std::string& path) const {
    return absl::StrCat(options_.bucket_url, "/", options_.prefix, base::PercentEncode(path, "/"));
  }

  absl::StatusOr<XmlTexts> ListPage(const std::string& prefix, const std::string& token) {
    const std::string url = absl::StrCat(
        options_.bucket_url, "/?",
        token.empty() ? "" : absl::StrCat("continuation-token=", base::PercentEncode(token), "&"),
        "delimiter=%2F&list-type=2",
        prefix.empty() ? "" : "&prefix=" + base::PercentEncode(prefix));
    const absl::StatusOr<std::string> body = Send({"GET", url, {}});
    if (absl::IsNotFound(body.status())) return absl::UnavailableError(body.status().message());
    PINTLE_RETURN_IF_ERROR(body.status());
    std::optional<XmlTexts> page = ParseXml(*body);
    if (page && page->back().first == "/ListBucketResult") return *std::move(page);
    return absl::UnavailableError(options_.bucket_url + " did not respond with an S3 listing");
  }

  // Each request may be repeated, and S3 asks its clients to do so.
  absl::StatusOr<CurlClient::Response> SendWithRetries(const CurlClient::Request& request,
                                                       const S3Credentials& credentials) {
    constexpr int kAttemptsWhenBusy = 10;
    constexpr int kAttemptsWithoutResponse = 3;  // each may take a whole timeout
    for (int attempt = 1;; ++attempt) {
      absl::StatusOr<CurlClient::Response> response = client_->Send(request, credentials);
      const bool is_transient = response.ok() ? response->status >= 500 || response->status == 429
                                              : !absl::IsCancelled(response.status());
      if (!is_transient ||
          attempt >= (response.ok() ? kAttemptsWhenBusy : kAttemptsWithoutResponse))
        return response;
      absl::SleepFor(attempt * absl::Milliseconds(100));
    }
  }

  absl::StatusOr<std::string> Send(const CurlClient::Request& request) {
    PINTLE_ASSIGN_OR_RETURN(const S3Credentials credentials, options_.credentials());
    absl::StatusOr<CurlClient::Response> response = SendWithRetries(request, credentials);
    const std::string what =
        absl::StrCat(request.method, " ", request.url.substr(0, request.url.find('?')), ": ");
    if (!response.ok())
      return absl::UnavailableError(absl::StrCat(what, response.status().message()));
    if (response->status / 100 == 2) return std::move(response->body);
    const XmlTexts error = ParseXml(response->body).value_or(XmlTexts());
    const std::string code = XmlTextAt(error, "/Error/Code");
    const std::string text = absl::StrCat(
        what, "status ", response->status, " ",
        absl::CEscape(absl::StrCat(code, " ", XmlTextAt(error, "/Error/Message")).substr(0, 300)));
    return code == "NoSuchKey" ? absl::NotFoundError(text) : absl::UnavailableError(text);
  }

  const S3Options options_;
  const std::unique_ptr<CurlClient> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Bucket>> MakeS3Bucket(S3Options options) {
  PINTLE_RETURN_IF_ERROR(options.credentials().status());
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<CurlClient> client,
                          CurlClient::Create(options.region, options.ca_file));
  return std::make_unique<S3Bucket>(std::move(options), std::move(client));
}

}  // namespace pintle::server::archive
