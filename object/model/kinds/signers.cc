#include "object/model/kinds/signers.h"

#include <string_view>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {

void ValidateSignerName(const std::string& name, const std::string& field, FieldErrors& errors) {
  if (name.empty()) return AddRequired(errors, field);
  const std::vector<std::string> segments = absl::StrSplit(name, '/');
  if (segments.size() != 2) {
    return AddInvalid(errors, field, name,
                      "must be a fully qualified domain and path of the form "
                      "'example.com/signer-name'");
  }
  if (segments[0].size() > 253) AddTooLong(errors, field, 253);
  const auto check = [&](const std::string& segment, Complaints (*complaints)(std::string_view)) {
    const std::vector<std::string> labels = absl::StrSplit(segment, '.');
    for (const std::string& label : labels) {
      const Complaints found = complaints(label);
      for (const std::string& complaint : found) {
        AddInvalid(errors, field, segment, StrCat("validating label \"", label, "\": ", complaint));
      }
      if (!found.empty()) break;
    }
    return labels.size();
  };
  if (check(segments[0], CheckDns1123Label) < 2) {
    AddInvalid(errors, field, segments[0],
               "should be a domain with at least two segments separated by dots");
  }
  check(segments[1], CheckDns1123Subdomain);
  if (name.size() > 571) AddTooLong(errors, field, 571);
}

Complaints CheckTrustBundleName(const std::string& name, const std::string& signer) {
  if (signer.empty() && Contains(name, ":"))
    return {R"(ClusterTrustBundle without signer name must not have ":" in its name)"};
  const std::string prefix = signer.empty() ? "" : absl::StrReplaceAll(signer, {{"/", ":"}}) + ":";
  if (name.starts_with(prefix)) return CheckDns1123Subdomain(name.substr(prefix.size()));
  return {
      StrCat("ClusterTrustBundle for signerName ", signer, " must be named with prefix ", prefix)};
}

void ValidateUserAnnotations(const Json& annotations, const std::string& field,
                             FieldErrors& errors) {
  constexpr int kMaxBytes = 256 << 10;
  size_t bytes = 0;
  for (const auto& [key, value] : annotations.items()) {
    const std::string name = Lower(key);
    bytes += key.size() + (value.is_string() ? value.get_ref<const std::string&>().size() : 0);
    const Complaints complaints = CheckQualifiedName(name);
    AddComplaints(errors, field, name, complaints);
    if (complaints.empty() && !Contains(name, "/"))
      AddInvalid(errors, field, name, R"(must be a domain-prefixed key (such as "acme.io/foo"))");
  }
  if (bytes > kMaxBytes) AddTooLong(errors, field, kMaxBytes);
}

int64_t MaxPodCertificateSeconds(const std::string& signer) {
  constexpr int64_t kDay = 86400;
  const std::string domain = "." + signer.substr(0, signer.find('/'));
  return domain.ends_with(".kubernetes.io") ? kDay : 91 * kDay;
}

}  // namespace pintle::model
