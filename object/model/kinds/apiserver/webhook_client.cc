#include "object/model/kinds/apiserver/webhook_client.h"

#include <set>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/crypto/pem_certificates.h"
#include "object/model/document/path.h"
#include "object/model/formats/url.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateHookUrl(const std::string& text, const std::string& field, FieldErrors& errors) {
  const std::string form = "; desired format: https://host[/path]";
  const absl::StatusOr<Url> url = Url::Parse(text);
  if (!url.ok())
    return AddRequired(errors, field,
                       "url must be a valid URL: " + std::string(url.status().message()) + form);
  if (url->scheme != "https")
    AddInvalid(errors, field, url->scheme, "'https' is the only allowed URL scheme" + form);
  if (url->host.empty()) AddInvalid(errors, field, "", "host must be specified" + form);
  if (url->user_info)
    AddInvalid(errors, field, *url->user_info, "user information is not permitted in the URL");
  if (!url->fragment.empty())
    AddInvalid(errors, field, url->fragment, "fragments are not permitted in the URL");
  if (!url->query.empty())
    AddInvalid(errors, field, url->query, "query parameters are not permitted in the URL");
}

void ValidateHookPath(const std::string& path, const std::string& field, FieldErrors& errors) {
  if (path.empty() || path == "/") return;
  if (path == "//") return AddInvalid(errors, field, path, "segment[0] may not be empty");
  if (!path.starts_with('/')) AddInvalid(errors, field, path, "must start with a '/'");
  std::string checked = path.substr(1);
  if (checked.ends_with('/')) checked.pop_back();
  const std::vector<std::string> segments = absl::StrSplit(checked, '/');
  for (size_t i = 0; i < segments.size(); ++i) {
    const std::string name = Indexed("segment", i);
    if (segments[i].empty()) {
      AddInvalid(errors, field, path, name + " may not be empty");
      continue;
    }
    for (const std::string& complaint : CheckDns1123Subdomain(segments[i])) {
      AddInvalid(errors, field, path, StrCat(name, ": ", complaint));
    }
  }
}

}  // namespace

void ValidateHookClient(const Json& client, const std::string& field, FieldErrors& errors) {
  const Json& url = At(client, {"url"});
  const Json& service = At(client, {"service"});
  if (url.is_null() == service.is_null()) {
    return AddRequired(errors, field, "exactly one of url or service is required");
  }
  if (!url.is_null()) return ValidateHookUrl(url.get<std::string>(), field + ".url", errors);
  const std::string at = field + ".service";
  // Upstream reports each under the other's path.
  if (StringAt(service, {"name"}).empty())
    AddRequired(errors, at + ".namespace", "service name is required");
  if (StringAt(service, {"namespace"}).empty())
    AddRequired(errors, at + ".name", "service namespace is required");
  const int64_t port = IntAt(service, {"port"});
  if (port < 1 || port > 65535) {
    AddInvalid(errors, at + ".port", port,
               "port is not valid: must be between 1 and 65535, inclusive");
  }
  ValidateHookPath(StringAt(service, {"path"}), at + ".path", errors);
}

bool HasInvalidCaBundle(const Json& client) {
  const std::string pem = BytesAt(client, {"caBundle"});
  for (const crypto::PemBlock& block : crypto::ReadPemBlocks(pem)) {
    if (block.type == "CERTIFICATE" && crypto::ReadCertificate(block.der)) return false;
  }
  return !pem.empty();
}

void ValidateReviewVersions(const Json& versions, const std::string& field, FieldErrors& errors) {
  if (versions.empty()) return AddRequired(errors, field, "must specify one of v1, v1beta1");
  std::set<std::string> seen;
  for (size_t i = 0; i < versions.size(); ++i) {
    const std::string version = versions[i].get<std::string>();
    const std::string at = Indexed(field, i);
    if (!seen.insert(version).second) {
      AddInvalid(errors, at, version, "duplicate version");
    } else {
      AddComplaints(errors, at, version, CheckDns1035Label(version));
    }
  }
  if (!seen.contains("v1") && !seen.contains("v1beta1")) {
    AddInvalid(errors, field, versions, "must include at least one of v1, v1beta1");
  }
}

std::string PreferredReviewVersion(const Json& versions) {
  for (const Json& version : versions) {
    if (version == "v1" || version == "v1beta1") return version.get<std::string>();
  }
  return "v1";
}

}  // namespace pintle::model
