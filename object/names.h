// The syntax of names, label keys and label values. Texts are Kubernetes' own (apimachinery's
// validation package). Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace pintle::inline object {

// How names are checked: as RFC 1123 and RFC 1035 have them, or as one segment of a path.
enum class NameRule { kDns1123Subdomain, kDns1123Label, kDns1035Label, kPathSegment };

// Each gives the complaints about one value; none when it is fine.
using Complaints = std::vector<std::string>;

Complaints CheckName(NameRule rule, std::string_view name);
Complaints CheckDns1123Label(std::string_view value);
Complaints CheckDns1123Subdomain(std::string_view value);
Complaints CheckDns1035Label(std::string_view value);
Complaints CheckWildcardSubdomain(std::string_view value);  // "*.example.com"
// "[prefix/]name": keys of labels, annotations, resources.
Complaints CheckQualifiedName(std::string_view value);
Complaints CheckLabelValue(std::string_view value);
Complaints CheckConfigKey(std::string_view value);
Complaints CheckPortName(std::string_view value);
Complaints CheckEnvName(std::string_view value);

}  // namespace pintle::inline object
