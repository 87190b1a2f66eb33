#include "object/model/kinds/field_formats.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/expression_formats.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/file_paths.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/signers.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/quantity.h"
#include "re2/re2.h"

namespace pintle::model {
namespace formats {
namespace {

using Text = const std::string&;

// What another program has stored may have any type.
Text TextOf(const Json& value) {
  static const std::string& none = *new std::string;
  return value.is_string() ? value.get_ref<Text>() : none;
}

template <Complaints (*kCheck)(std::string_view)>
void Named(const Json& value, Text field, FieldErrors& errors) {
  AddComplaints(errors, field, value, kCheck(TextOf(value)));
}

template <void (*kValidate)(Text, Text, FieldErrors&)>
void OfText(const Json& value, Text field, FieldErrors& errors) {
  kValidate(TextOf(value), field, errors);
}

void RoutableIp(Text ip, Text field, FieldErrors& errors) {
  ValidateIpAddress(ip, field, errors);
  ValidateRoutableIp(ip, field, errors);
}

Complaints PathSegment(std::string_view name) { return CheckName(NameRule::kPathSegment, name); }

Complaints NamePrefix(std::string_view name) {
  if (name.size() < 2 || !name.ends_with('-')) return CheckDns1123Subdomain(name);
  return CheckDns1123Subdomain(std::string(name.substr(0, name.size() - 2)) + "a");
}

Complaints HostOrWildcard(std::string_view host) {
  return host.find('*') == std::string_view::npos ? CheckDns1123Subdomain(host)
                                                  : CheckWildcardSubdomain(host);
}

template <Complaints (*kCheck)(std::string_view)>
Complaints AndNoIp(std::string_view host) {
  Complaints complaints = kCheck(host);
  if (ParseLegacyIp(host)) complaints.emplace_back("must be a DNS name, not an IP address");
  return complaints;
}

Complaints Unless(bool fits, std::string_view complaint) {
  return fits ? Complaints() : Complaints{std::string(complaint)};
}

Complaints NonEmpty(std::string_view text) { return Unless(!text.empty(), "must not be empty"); }

Complaints AbsolutePath(std::string_view path) {
  return Unless(path.starts_with('/'), "must be an absolute path");
}

Complaints Provisioner(std::string_view name) {
  return CheckQualifiedName(absl::AsciiStrToLower(std::string(name)));
}

Complaints GroupVersion(std::string_view text) {
  return Unless(std::ranges::count(text, '/') <= 1,
                "unexpected GroupVersion string: " + std::string(text));
}

Complaints ExtendedResource(std::string_view name) {
  return Unless(!IsNativeResource(name) && !name.starts_with("requests.") &&
                    CheckQualifiedName("requests." + std::string(name)).empty(),
                "must be a valid extended resource name");
}

Complaints InterfaceAddress(std::string_view text) {
  const std::optional<IpPrefix> prefix = ParseLegacyCidr(text);
  if (!prefix)
    return {"must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)"};
  const std::string canonical = prefix->ToString();
  return Unless(text == canonical, "must be in canonical form (\"" + canonical + "\")");
}

bool Matches(std::string_view text, const re2::RE2& pattern) {
  return re2::RE2::FullMatch({text.data(), text.size()}, pattern);
}

Complaints HostPorts(std::string_view text) {
  static const re2::RE2 kPairs(R"((\[[^],]*\]|[^:,]*):[^:,]*(,(\[[^],]*\]|[^:,]*):[^:,]*)*)");
  return Unless(Matches(text, kPairs),
                "must be a host:port pair or multiple pairs separated by commas");
}

Complaints FeatureName(std::string_view name) {
  static const re2::RE2 kName("[A-Z][a-zA-Z0-9]*(/[a-zA-Z][a-zA-Z0-9]*)*");
  return Unless(name.size() <= 253 && Matches(name, kName),
                "must start with an UpperCamelCase segment, with subsequent segments separated by "
                "'/'");
}

Complaints ConditionReason(std::string_view reason) {
  static const re2::RE2 kReason("[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?");
  return Unless(Matches(reason, kReason),
                "a condition reason must start with alphabetic character, optionally followed by a "
                "string of alphanumeric characters or '_,:', and must end with an alphanumeric "
                "character or '_'");
}

Complaints Uuid(std::string_view text) {
  static const re2::RE2 kUuid("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  return Unless(Matches(text, kUuid),
                "uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` "
                "with lowercase hexadecimal characters");
}

Complaints Semver(std::string_view text) {
  static const re2::RE2 kVersion(
      R"((0|[1-9]\d*)(\.(0|[1-9]\d*)){2})"
      R"((-(0|[1-9]\d*|\d*[a-zA-Z-][\da-zA-Z-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][\da-zA-Z-]*))*)?)"
      R"((\+[\da-zA-Z-]+(\.[\da-zA-Z-]+)*)?)");
  return Unless(Matches(text, kVersion), "must be a string compatible with semver.org spec 2.0.0");
}

Complaints UrlPattern(std::string_view path) {
  if (path == "*" || path == "/") return {};
  if (path.empty()) return {"must not be empty"};
  if (!path.starts_with('/')) return {"must start with slash"};
  if (path.find(' ') != std::string_view::npos) return {"must not contain white-space"};
  if (path.find("//") != std::string_view::npos) return {"must not contain double slash"};
  if (path.ends_with("/*")) path.remove_suffix(1);
  return Unless(path.find('*') == std::string_view::npos, "wildcard can only do suffix matching");
}

void DriverName(Text name, Text field, FieldErrors& errors) {
  if (name.size() > 63) AddTooLong(errors, field, 63);
  AddComplaints(errors, field, name, CheckDns1123Subdomain(absl::AsciiStrToLower(name)));
}

// As upstream, one with several slashes is not checked.
void AttributeKey(Text name, Text field, FieldErrors& errors) {
  static const re2::RE2 kIdentifier("[A-Za-z_][A-Za-z0-9_]*");
  const std::vector<std::string> parts = absl::StrSplit(name, '/');
  if (parts.size() > 2) return;
  if (parts.size() == 2) DriverName(parts[0], field, errors);
  if (parts.back().size() > 32) AddTooLong(errors, field, 32);
  if (!Matches(parts.back(), kIdentifier))
    AddInvalid(errors, field, parts.back(),
               "a valid C identifier must start with alphabetic character or '_', followed by a "
               "string of alphanumeric characters or '_'");
}

void AttributeName(Text name, Text field, FieldErrors& errors) {
  AttributeKey(name, field, errors);
  if (name.find('/') == std::string::npos)
    AddInvalid(errors, field, name,
               "a fully qualified name must be a domain and a name separated by a slash");
}

void PoolName(Text name, Text field, FieldErrors& errors) {
  for (Text part : std::vector<std::string>(absl::StrSplit(name, '/')))
    AddComplaints(errors, field, part, CheckDns1123Subdomain(part));
}

void CounterNames(const Json& counters, Text field, FieldErrors& errors) {
  if (counters.size() > 32) return AddTooMany(errors, field, counters.size(), 32);
  for (const auto& [name, counter] : counters.items())
    AddComplaints(errors, field, name, CheckDns1123Label(name));
}

void CountOrShare(const Json& value, Text field, FieldErrors& errors) {
  ValidateCountOrPercent(value, field, errors);
  Text text = TextOf(value);
  int64_t percent = 0;
  if (text.ends_with('%') && absl::SimpleAtoi(text.substr(0, text.size() - 1), &percent) &&
      percent > 100)
    AddInvalid(errors, field, value, "must not be greater than 100%");
}

void NonNegativeQuantity(const Json& value, Text field, FieldErrors& errors) {
  if (TextOf(value).starts_with('-'))  // decoding has made it canonical
    AddInvalid(errors, field, value, "must be greater than or equal to 0");
}

void TokenLifetime(const Json& seconds, Text field, FieldErrors& errors) {
  if (seconds < 600) {
    AddInvalid(errors, field, seconds, "may not specify a duration less than 10 minutes");
  } else if (seconds > int64_t{1} << 32) {
    AddInvalid(errors, field, seconds, "may not specify a duration larger than 2^32 seconds");
  }
}

void NamedReference(const Json& reference, Text field, FieldErrors& errors) {
  if (StringAt(reference, {"name"}).empty()) AddRequired(errors, field + ".name");
}

void NamespacedReference(const Json& reference, Text field, FieldErrors& errors) {
  NamedReference(reference, field, errors);
  if (StringAt(reference, {"namespace"}).empty()) AddRequired(errors, field + ".namespace");
}

void RoleSelector(const Json& selector, Text field, FieldErrors& errors) {
  const size_t before = errors.size();
  ValidateLabelSelector(selector, field, errors);
  if (errors.size() != before) AddInvalid(errors, field, nullptr, "invalid label selector.");
}

void SecretReference(const Json& reference, Text field, FieldErrors& errors) {
  for (const auto& [member, check] :
       {std::pair("name", &CheckDns1123Subdomain), std::pair("namespace", &CheckDns1123Label)}) {
    if (const std::string text = StringAt(reference, {member}); text.empty()) {
      AddRequired(errors, field + "." + member);
    } else {
      AddComplaints(errors, field + "." + member, text, check(text));
    }
  }
}

void JsonObject(const Json& value, Text field, FieldErrors& errors) {
  constexpr int kMaxBytes = 10 << 10;
  if (Dump(value).size() > kMaxBytes) return AddTooLong(errors, field, kMaxBytes);
  if (!value.is_object())
    AddInvalid(errors, field, "<value omitted>", "must be a valid JSON object");
}

constexpr FieldFormat kFormats[] = {
    {"absolute-path", Named<AbsolutePath>},
    {"attribute-key", OfText<AttributeKey>},
    {"attribute-name", OfText<AttributeName>},
    {"cidr", OfText<ValidateCidr>},
    {"condition-reason", Named<ConditionReason>},
    {"config-key", Named<CheckConfigKey>},
    {"container-resource", OfText<ValidateContainerResourceName>},
    {"count-or-percent", ValidateCountOrPercent},
    {"count-or-share", CountOrShare},
    {"counter-names", CounterNames, /*of_whole_map=*/true},
    {"device-selector", ValidateDeviceSelector},
    {"dns-label", Named<CheckDns1123Label>},
    {"dns-subdomain", Named<CheckDns1123Subdomain>},
    {"dns1035-label", Named<CheckDns1035Label>},
    {"domain-path", OfText<ValidateDomainPrefixedPath>},
    {"driver-name", OfText<DriverName>},
    {"env-name", Named<CheckEnvName>},
    {"extended-resource", Named<ExtendedResource>},
    {"feature-name", Named<FeatureName>},
    {"file-mode", ValidateFileMode},
    {"file-path", OfText<ValidateFilePath>},
    {"group-version", Named<GroupVersion>},
    {"host-name", Named<AndNoIp<CheckDns1123Subdomain>>},
    {"host-pattern", Named<AndNoIp<HostOrWildcard>>},
    {"host-ports", Named<HostPorts>},
    {"interface-address", Named<InterfaceAddress>},
    {"ip", OfText<ValidateIpAddress>},
    {"json-object", JsonObject},
    {"json-path", ValidateJsonPathSyntax},
    {"label-selector", ValidateLabelSelector},
    {"label-value", Named<CheckLabelValue>},
    {"labels", ValidateLabels, /*of_whole_map=*/true},
    {"name-prefix", Named<NamePrefix>},
    {"named-reference", NamedReference},
    {"namespaced-reference", NamespacedReference},
    {"no-backsteps", OfText<ValidateNoBacksteps>},
    {"nonempty-if-set", Named<NonEmpty>},
    {"nonnegative-quantity", NonNegativeQuantity},
    {"path-segment", Named<PathSegment>},
    {"pool-name", OfText<PoolName>},
    {"port", ValidatePortNumberOrName},
    {"port-name", Named<CheckPortName>},
    {"provisioner", Named<Provisioner>},
    {"qualified-name", Named<CheckQualifiedName>},
    {"relative-path", OfText<ValidateDescendingPath>},
    {"role-selector", RoleSelector},
    {"routable-ip", OfText<RoutableIp>},
    {"secret-reference", SecretReference},
    {"semver", Named<Semver>},
    {"signer-name", OfText<ValidateSignerName>},
    {"token-lifetime", TokenLifetime},
    {"url-pattern", Named<UrlPattern>},
    {"user-annotations", ValidateUserAnnotations, /*of_whole_map=*/true},
    {"uuid", Named<Uuid>},
    {"wildcard-subdomain", Named<HostOrWildcard>},
};

}  // namespace
}  // namespace formats

const FieldFormat* FindFieldFormat(std::string_view name) {
  const FieldFormat* found = std::ranges::find(formats::kFormats, name, &FieldFormat::name);
  return found == std::end(formats::kFormats) ? nullptr : found;
}

}  // namespace pintle::model
