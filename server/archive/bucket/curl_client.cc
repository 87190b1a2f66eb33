#include "server/archive/bucket/curl_client.h"

#include <curl/curl.h>
#include <dlfcn.h>

#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "base/system_cas.h"
#include "base/timers.h"
#include "server/archive/bucket/aws_profile.h"
#include "server/archive/bucket/bucket.h"

namespace pintle::server::archive {
namespace {

size_t AppendToResponse(char* bytes, size_t /*one*/, size_t size, void* body) {
  std::string& text = *static_cast<std::string*>(body);
  if (text.size() + size > kMaxFileBytes) return 0;
  text.append(bytes, size);
  return size;
}

size_t AddResponseHeader(char* bytes, size_t /*one*/, size_t size, void* response) {
  constexpr size_t kMaxHeaders = 200;
  auto& headers = static_cast<CurlClient::Response*>(response)->headers;
  const std::string line(bytes, size);
  const size_t colon = line.find(':');
  if (colon != std::string::npos && headers.size() < kMaxHeaders) {
    headers[absl::AsciiStrToLower(line.substr(0, colon))] =
        std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return size;
}

absl::StatusCode CodeOfCurlError(CURLcode error) {
  switch (error) {
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
      return absl::StatusCode::kNotFound;
    case CURLE_ABORTED_BY_CALLBACK:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
    case CURLE_WRITE_ERROR:
      return absl::StatusCode::kFailedPrecondition;
    default:
      return absl::StatusCode::kUnavailable;
  }
}

template <typename Function>
bool LoadFunction(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(dlsym(library, name));
  return function != nullptr;
}

}  // namespace

struct CurlClient::Library {
  static absl::StatusOr<Library> Load() {
    void* const library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    Library curl;
    decltype(&curl_global_init) global_init = nullptr;
    if (library == nullptr) {
      return base::WithAdvice(absl::FailedPreconditionError(
                                  absl::StrCat("an archive in S3 needs libcurl.so.4: ", dlerror())),
                              "Install it, as with `apt install libcurl4`.");
    }
    if (!LoadFunction(library, "curl_global_init", global_init) ||
        !LoadFunction(library, "curl_easy_init", curl.init) ||
        !LoadFunction(library, "curl_easy_reset", curl.reset) ||
        !LoadFunction(library, "curl_easy_cleanup", curl.cleanup) ||
        !LoadFunction(library, "curl_easy_setopt", curl.set) ||
        !LoadFunction(library, "curl_easy_perform", curl.perform) ||
        !LoadFunction(library, "curl_easy_getinfo", curl.get) ||
        !LoadFunction(library, "curl_easy_strerror", curl.describe) ||
        !LoadFunction(library, "curl_slist_append", curl.append) ||
        !LoadFunction(library, "curl_slist_free_all", curl.free_list) ||
        global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
      return absl::FailedPreconditionError(
          "an archive in S3 needs libcurl.so.4, which failed to initialize");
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

struct CurlClient::Watchdog {
  // libcurl calls this at least once a second, and ends the request unless it returns 0.
  static int OnProgress(void* data, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
    Watchdog& own = *static_cast<Watchdog*>(data);
    const absl::Time now = base::MonotonicNow();
    if (std::exchange(own.bytes, received + sent) != received + sent) own.last_byte = now;
    own.is_silent = own.allows_slowness() && now - own.last_byte > own.max_silence;
    return own.is_cancelled || own.is_silent ? 1 : 0;
  }

  bool allows_slowness() const { return max_silence > absl::ZeroDuration(); }

  const std::atomic<bool>& is_cancelled;
  absl::Duration max_silence;
  curl_off_t bytes = 0;
  absl::Time last_byte = base::MonotonicNow();
  bool is_silent = false;
};

std::string CurlClient::Response::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

absl::StatusOr<std::unique_ptr<CurlClient>> CurlClient::Create(
    std::string ca_file, std::vector<std::string> environment) {
  static auto& mutex = *new base::Mutex;
  static auto& loaded = *new absl::StatusOr<Library>;
  const base::MutexLock lock(mutex);
  if (!loaded.ok()) loaded = Library::Load();
  PINTLE_RETURN_IF_ERROR(loaded.status());
  return std::unique_ptr<CurlClient>(
      new CurlClient(*loaded, std::move(ca_file), std::move(environment)));
}

CurlClient::CurlClient(const Library& curl, std::string ca_file,
                       std::vector<std::string> environment)
    : curl_(curl), ca_file_(std::move(ca_file)), environment_(std::move(environment)) {}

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

// By libcurl's own rules, which ignore HTTP_PROXY. An empty value keeps it from reading ours.
void CurlClient::SetProxy(void* handle, const std::string& url) {
  const std::string proxy =
      url.starts_with("https:")
          ? FirstVariableIn(environment_, {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
          : FirstVariableIn(environment_, {"http_proxy", "all_proxy", "ALL_PROXY"});
  curl_.set(handle, CURLOPT_PROXY, proxy.c_str());
  curl_.set(handle, CURLOPT_NOPROXY,
            FirstVariableIn(environment_, {"no_proxy", "NO_PROXY"}).c_str());
}

void CurlClient::SetLimits(void* handle, Watchdog& watchdog) {
  curl_.set(handle, CURLOPT_NOSIGNAL, 1L);
  curl_.set(handle, CURLOPT_CONNECTTIMEOUT, 10L);
  if (!watchdog.allows_slowness()) {
    curl_.set(handle, CURLOPT_LOW_SPEED_LIMIT, 1024L);
    // NOLINTNEXTLINE(google-runtime-int): libcurl's type
    const long seconds = absl::ToInt64Seconds(base::Timer("s3.stall", absl::Seconds(20)));
    curl_.set(handle, CURLOPT_LOW_SPEED_TIME, seconds);
  }
  curl_.set(handle, CURLOPT_TIMEOUT, watchdog.allows_slowness() ? 6 * 3600L : 600L);
  curl_.set(handle, CURLOPT_NOPROGRESS, 0L);
  curl_.set(handle, CURLOPT_XFERINFOFUNCTION, Watchdog::OnProgress);
  curl_.set(handle, CURLOPT_XFERINFODATA, &watchdog);
}

absl::StatusOr<CurlClient::Response> CurlClient::Send(const Request& request,
                                                      const std::atomic<bool>& is_cancelled) {
  void* const handle = TakeHandle();
  if (handle == nullptr) return absl::ResourceExhaustedError("libcurl has no memory");
  if (request.method == "PUT" || request.method == "POST") {
    curl_.set(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_.set(handle, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  curl_slist* headers = nullptr;
  for (const auto& [name, value] : request.headers)
    headers = curl_.append(headers, absl::StrCat(name, ": ", value).c_str());

  Response response;
  std::array<char, CURL_ERROR_SIZE> error{};
  Watchdog watchdog{is_cancelled, request.max_silence};
  SetLimits(handle, watchdog);
  SetProxy(handle, request.url);
  curl_.set(handle, CURLOPT_URL, request.url.c_str());
  curl_.set(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_.set(handle, CURLOPT_HTTPHEADER, headers);
  const std::string ca_file = ca_file_.empty() ? base::SystemCaBundle() : ca_file_;
  if (!ca_file.empty()) curl_.set(handle, CURLOPT_CAINFO, ca_file.c_str());
  if (ca_file_.empty()) curl_.set(handle, CURLOPT_CAPATH, base::SystemCaDirectory());
  curl_.set(handle, CURLOPT_HEADERFUNCTION, AddResponseHeader);
  curl_.set(handle, CURLOPT_HEADERDATA, &response);
  curl_.set(handle, CURLOPT_WRITEFUNCTION, AppendToResponse);
  curl_.set(handle, CURLOPT_WRITEDATA, &response.body);
  curl_.set(handle, CURLOPT_ERRORBUFFER, error.data());
  const CURLcode result = curl_.perform(handle);
  long status = 0;  // NOLINT(google-runtime-int): libcurl's type
  curl_.get(handle, CURLINFO_RESPONSE_CODE, &status);
  response.status = status;
  curl_.reset(handle);
  curl_.free_list(headers);
  if (result != CURLE_OK || status >= 500) {
    // The next attempt resolves the name and reads the CA file again, and may reach another server.
    curl_.cleanup(handle);
  } else {
    const base::MutexLock lock(mutex_);
    idle_handles_.push_back(handle);
  }
  if (result == CURLE_OK) return response;
  if (watchdog.is_silent)
    return absl::UnavailableError("no response for " + absl::FormatDuration(request.max_silence));
  return absl::Status(CodeOfCurlError(result),
                      error.front() != '\0' ? error.data() : curl_.describe(result));
}

}  // namespace pintle::server::archive
