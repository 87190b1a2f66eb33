#include "server/archive/bucket/curl_client.h"

#include <curl/curl.h>
#include <dlfcn.h>

#include <array>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/bucket/bucket.h"
#include "server/crypto/digest.h"

namespace pintle::server::archive {
namespace {

size_t AppendToResponse(char* bytes, size_t /*one*/, size_t size, void* body) {
  std::string& text = *static_cast<std::string*>(body);
  if (text.size() + size > kMaxFileBytes) return 0;
  text.append(bytes, size);
  return size;
}

int AbortIfCancelled(void* is_cancelled, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<const std::atomic<bool>*>(is_cancelled) ? 1 : 0;
}

template <typename Function>
bool LoadFunction(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(dlsym(library, name));
  return function != nullptr;
}

}  // namespace

struct CurlClient::Library {
  static absl::StatusOr<Library> Load() {
    constexpr unsigned kFirstWithS3Signatures = 0x075700;  // 7.87.0
    void* const library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    Library curl;
    decltype(&curl_global_init) global_init = nullptr;
    decltype(&curl_version_info) version_info = nullptr;
    if (library == nullptr || !LoadFunction(library, "curl_global_init", global_init) ||
        !LoadFunction(library, "curl_version_info", version_info) ||
        !LoadFunction(library, "curl_easy_init", curl.init) ||
        !LoadFunction(library, "curl_easy_reset", curl.reset) ||
        !LoadFunction(library, "curl_easy_cleanup", curl.cleanup) ||
        !LoadFunction(library, "curl_easy_setopt", curl.set) ||
        !LoadFunction(library, "curl_easy_perform", curl.perform) ||
        !LoadFunction(library, "curl_easy_getinfo", curl.get) ||
        !LoadFunction(library, "curl_easy_strerror", curl.describe) ||
        !LoadFunction(library, "curl_slist_append", curl.append) ||
        !LoadFunction(library, "curl_slist_free_all", curl.free_list) ||
        version_info(CURLVERSION_NOW)->version_num < kFirstWithS3Signatures ||
        global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
      return base::WithAdvice(
          absl::FailedPreconditionError("an archive in S3 needs libcurl.so.4, 7.87 or later"),
          "Install it, as with `apt install libcurl4`.");
    }
    return curl;
  }

  decltype(&curl_easy_init) init = nullptr;
  decltype(&curl_easy_reset) reset = nullptr;
  decltype(&curl_easy_cleanup) cleanup = nullptr;
  decltype(&curl_easy_setopt) set = nullptr;
  decltype(&curl_easy_perform) perform = nullptr;
  decltype(&curl_easy_getinfo) get = nullptr;
  decltype(&curl_easy_strerror) describe = nullptr;
  decltype(&curl_slist_append) append = nullptr;
  decltype(&curl_slist_free_all) free_list = nullptr;
};

absl::StatusOr<std::unique_ptr<CurlClient>> CurlClient::Create(const std::string& region,
                                                               std::string ca_file) {
  static const auto& kLoaded = *new absl::StatusOr<Library>(Library::Load());
  PINTLE_RETURN_IF_ERROR(kLoaded.status());
  return std::unique_ptr<CurlClient>(new CurlClient(*kLoaded, region, std::move(ca_file)));
}

CurlClient::CurlClient(const Library& curl, const std::string& region, std::string ca_file)
    : curl_(curl),
      signature_(absl::StrCat("aws:amz:", region, ":s3")),
      ca_file_(std::move(ca_file)) {}

CurlClient::~CurlClient() {
  for (void* handle : idle_handles_) curl_.cleanup(handle);
}

void* CurlClient::TakeHandle() {
  const base::MutexLock lock(mutex_);
  if (idle_handles_.empty()) return curl_.init();
  void* const handle = idle_handles_.back();
  idle_handles_.pop_back();
  return handle;
}

void CurlClient::SetLimits(void* handle) {
  curl_.set(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_.set(handle, CURLOPT_NOSIGNAL, 1L);
  curl_.set(handle, CURLOPT_CONNECTTIMEOUT, 10L);
  curl_.set(handle, CURLOPT_LOW_SPEED_LIMIT, 1024L);
  curl_.set(handle, CURLOPT_LOW_SPEED_TIME, 20L);
  curl_.set(handle, CURLOPT_TIMEOUT, 600L);
  curl_.set(handle, CURLOPT_NOPROGRESS, 0L);
  curl_.set(handle, CURLOPT_XFERINFOFUNCTION, AbortIfCancelled);
  curl_.set(handle, CURLOPT_XFERINFODATA, &is_cancelled_);
}

absl::StatusOr<CurlClient::Response> CurlClient::Send(const Request& request,
                                                      const S3Credentials& credentials) {
  if (is_cancelled_) return absl::CancelledError("stopping");
  void* const handle = TakeHandle();
  if (handle == nullptr) return absl::ResourceExhaustedError("libcurl has no memory");
  std::vector<std::string> lines = {"x-amz-content-sha256: " +
                                    absl::BytesToHexString(crypto::Sha256(request.body))};
  if (!credentials.session_token.empty())
    lines.push_back("x-amz-security-token: " + credentials.session_token);
  if (request.method == "PUT") {
    lines.emplace_back("content-type: application/octet-stream");
    // Object Lock requires it, and some servers check no other hash.
    if (const std::string md5 = crypto::Md5(request.body); !md5.empty())
      lines.push_back("content-md5: " + absl::Base64Escape(md5));
    curl_.set(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_.set(handle, CURLOPT_POSTFIELDS, request.body.data());
  }
  curl_slist* headers = nullptr;
  for (const std::string& line : lines) headers = curl_.append(headers, line.c_str());

  Response response;
  std::array<char, CURL_ERROR_SIZE> error{};
  SetLimits(handle);
  curl_.set(handle, CURLOPT_URL, request.url.c_str());
  curl_.set(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_.set(handle, CURLOPT_HTTPHEADER, headers);
  curl_.set(handle, CURLOPT_AWS_SIGV4, signature_.c_str());
  curl_.set(handle, CURLOPT_USERNAME, credentials.key_id.c_str());
  curl_.set(handle, CURLOPT_PASSWORD, credentials.secret.c_str());
  if (!ca_file_.empty()) curl_.set(handle, CURLOPT_CAINFO, ca_file_.c_str());
  curl_.set(handle, CURLOPT_WRITEFUNCTION, AppendToResponse);
  curl_.set(handle, CURLOPT_WRITEDATA, &response.body);
  curl_.set(handle, CURLOPT_ERRORBUFFER, error.data());
  const CURLcode result = curl_.perform(handle);
  long status = 0;  // NOLINT(google-runtime-int): libcurl's type
  curl_.get(handle, CURLINFO_RESPONSE_CODE, &status);
  response.status = status;
  curl_.reset(handle);
  curl_.free_list(headers);
  {
    const base::MutexLock lock(mutex_);
    idle_handles_.push_back(handle);
  }
  if (result == CURLE_OK) return response;
  return absl::UnavailableError(error.front() != '\0' ? error.data() : curl_.describe(result));
}

}  // namespace pintle::server::archive
