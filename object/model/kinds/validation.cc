#include "object/model/kinds/validation.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/formats/ip_address.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/typed_equal.h"
#include "object/names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxAnnotationsBytes = 256 * 1024;

const std::string& Text(const Json& value) {
  static const std::string kEmpty;
  return value.is_string() ? value.get_ref<const std::string&>() : kEmpty;
}

void ValidateNames(const Json& metadata, const Resource& row, FieldErrors& errors) {
  const std::string name = StringAt(metadata, {"name"});
  const std::string generate_name = StringAt(metadata, {"generateName"});
  if (!generate_name.empty()) {
    // What will be appended is harmless; a dangling separator is not yet the end.
    std::string_view prefix = generate_name;
    if (prefix.ends_with('-')) prefix.remove_suffix(1);
    AddComplaints(errors, "metadata.generateName", generate_name,
                  CheckName(row.name_rule, std::string(prefix) + "a"));
  }
  if (name.empty()) {
    AddRequired(errors, "metadata.name", "name or generateName is required");
  } else {
    AddComplaints(errors, "metadata.name", name, CheckName(row.name_rule, name));
  }
}

void ValidateOwners(const Json& owners, FieldErrors& errors) {
  const std::string field = "metadata.ownerReferences";
  std::string controller;
  for (const Json& owner : owners) {
    const std::string version = StringAt(owner, {"apiVersion"}), kind = StringAt(owner, {"kind"});
    if (const auto parts = Split(version, '/'); parts.size() > 2 || parts.back().empty())
      AddInvalid(errors, field + ".apiVersion", version, "version must not be empty");
    for (const char* part : {"kind", "name", "uid"}) {
      if (StringAt(owner, {part}).empty())
        AddInvalid(errors, field + "." + part, "", "must not be empty");
    }
    if (version == "v1" && kind == "Event")
      AddInvalid(errors, field, owner, "/v1, Kind=Event is disallowed from being an owner");
    if (At(owner, {"controller"}) != true) continue;
    const std::string name = StrCat(kind, "/", StringAt(owner, {"name"}));
    if (controller.empty()) {
      controller = name;
    } else if (!errors.full()) {
      AddInvalid(errors, field, owners,
                 StrCat("Only one reference can have Controller set to true. Found \"true\" in "
                        "references for ",
                        controller, " and ", name));
    }
  }
}

// Kinds whose finalizers may have any name, as upstream has it: those of other projects, and some.
bool TakesAnyFinalizer(const Resource& row) {
  static constexpr std::string_view kGroups[] = {"admissionregistration.k8s.io",
                                                 "apiextensions.k8s.io",
                                                 "apiregistration.k8s.io",
                                                 "coordination.k8s.io",
                                                 "events.k8s.io",
                                                 "node.k8s.io",
                                                 "policy"};
  return row.shape != nullptr || row.kind == "Event" ||
         std::find(std::begin(kGroups), std::end(kGroups), row.group) != std::end(kGroups);
}

void ValidateFinalizers(const Json& finalizers, const Resource& row, FieldErrors& errors) {
  for (const Json& finalizer : finalizers) {
    AddComplaints(errors, "metadata.finalizers", finalizer, CheckQualifiedName(Text(finalizer)));
  }
  const auto has = [&](const char* name) {
    return std::find(finalizers.begin(), finalizers.end(), name) != finalizers.end();
  };
  // Without the other finalizers, so that a stored object can lose those.
  if (has("orphan") && has("foregroundDeletion"))
    AddInvalid(errors, "metadata.finalizers", Json::array({"orphan", "foregroundDeletion"}),
               "finalizer orphan and foregroundDeletion cannot be both set");
  if (TakesAnyFinalizer(row)) return;
  for (size_t i = 0; i < finalizers.size(); ++i) {
    ValidateFinalizerOwner(Text(finalizers[i]), Indexed("metadata.finalizers", i), errors);
  }
}

}  // namespace

void ValidateFinalizerOwner(const std::string& name, const std::string& field,
                            FieldErrors& errors) {
  if (name.find('/') != std::string::npos || name == "kubernetes" || name == "orphan" ||
      name == "foregroundDeletion") {
    return;
  }
  AddInvalid(errors, field, name,
             "name is neither a standard finalizer name nor is it fully qualified");
}

bool IsIpAddress(std::string_view value) { return IpAddress::Parse(value).has_value(); }

std::optional<IpAddress> ParseLegacyIp(std::string_view text) {
  std::string stripped;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool starts_number = stripped.empty() || stripped.back() == '.' || stripped.back() == ':';
    const bool has_more_digits = i + 1 < text.size() && absl::ascii_isxdigit(text[i + 1]);
    if (text[i] != '0' || !starts_number || !has_more_digits) stripped += text[i];
  }
  const std::optional<IpAddress> address = IpAddress::Parse(stripped);
  if (!address || !address->is_v4_mapped()) return address;
  const auto& bytes = address->bytes;
  return IpAddress{{bytes[12], bytes[13], bytes[14], bytes[15]}};
}

std::optional<IpPrefix> ParseLegacyCidr(std::string_view text) {
  const std::vector<std::string_view> parts = Split(text, '/');
  const std::optional<IpAddress> address = ParseLegacyIp(parts[0]);
  int64_t length = 0;
  if (!address || parts.size() != 2 || !ParseInteger(parts[1], length) ||
      !absl::ascii_isdigit(parts[1][0]))
    return std::nullopt;
  if (!address->is_v6 && Contains(text, ":")) length -= 96;
  if (length < 0 || length > address->bits()) return std::nullopt;
  return IpPrefix{*address, static_cast<int>(length)};
}

size_t DecodedSize(const Json& bytes) { return (Text(bytes).find_last_not_of('=') + 1) * 3 / 4; }

void AddComplaints(FieldErrors& errors, const std::string& field, const Json& value,
                   const Complaints& complaints) {
  for (const std::string& complaint : complaints) AddInvalid(errors, field, value, complaint);
}

void ValidateLabels(const Json& labels, const std::string& field, FieldErrors& errors) {
  if (!labels.is_object()) return;
  for (const auto& [key, value] : labels.items()) {
    AddComplaints(errors, field, key, CheckQualifiedName(key));
    AddComplaints(errors, field, value, CheckLabelValue(Text(value)));
  }
}

void ValidateAnnotations(const Json& annotations, const std::string& field, FieldErrors& errors) {
  if (!annotations.is_object()) return;
  size_t bytes = 0;
  for (const auto& [key, value] : annotations.items()) {
    AddComplaints(errors, field, key, CheckQualifiedName(absl::AsciiStrToLower(key)));
    bytes += key.size() + Text(value).size();
  }
  if (bytes > kMaxAnnotationsBytes) {
    AddTooLong(errors, field, static_cast<int>(kMaxAnnotationsBytes));
  }
}

void ValidateObjectMeta(const Json& object, const Resource& row, FieldErrors& errors) {
  const Json& metadata = At(object, {"metadata"});
  ValidateNames(metadata, row, errors);
  if (const int64_t generation = IntAt(metadata, {"generation"}); generation < 0)
    AddInvalid(errors, "metadata.generation", generation, "must be greater than or equal to 0");
  ValidateLabels(At(metadata, {"labels"}), "metadata.labels", errors);
  ValidateAnnotations(At(metadata, {"annotations"}), "metadata.annotations", errors);
  const Json& owners = At(metadata, {"ownerReferences"});
  if (owners.is_array()) ValidateOwners(owners, errors);
  ValidateFinalizers(At(metadata, {"finalizers"}), row, errors);
}

void ValidateEmbeddedMeta(const Json& object, const std::string& path, FieldErrors& errors) {
  static const Resource& any_kind =
      *new Resource{.group = "apiextensions.k8s.io", .name_rule = NameRule::kPathSegment};
  Json named = {{"metadata", At(object, {"metadata"})}};
  SetDefault(named["metadata"], "name", "unnamed");
  FieldErrors found;
  ValidateObjectMeta(named, any_kind, found);
  if (const std::string name_space = StringAt(named, {"metadata", "namespace"});
      !name_space.empty())
    AddComplaints(found, "metadata.namespace", name_space, CheckDns1123Label(name_space));
  for (const FieldError& error : found)
    errors.Add({error.type, path + "." + error.field, error.message});
}

void ValidateLabelSelector(const Json& selector, const std::string& field, FieldErrors& errors) {
  ValidateLabels(At(selector, {"matchLabels"}), field + ".matchLabels", errors);
  const Json& expressions = At(selector, {"matchExpressions"});
  for (size_t i = 0; i < expressions.size(); ++i) {
    const Json& expression = expressions[i];
    const std::string at = Indexed(field + ".matchExpressions", i);
    const std::string op = StringAt(expression, {"operator"});
    const bool has_values = !At(expression, {"values"}).empty();
    if (op == "In" || op == "NotIn") {
      if (!has_values) {
        AddRequired(errors, at + ".values", "must be specified when `operator` is 'In' or 'NotIn'");
      }
    } else if (op == "Exists" || op == "DoesNotExist") {
      if (has_values) {
        AddForbidden(errors, at + ".values",
                     "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
      }
    } else {
      AddInvalid(errors, at + ".operator", op, "not a valid selector operator");
    }
    const std::string key = StringAt(expression, {"key"});
    AddComplaints(errors, at + ".key", key, CheckQualifiedName(key));
    size_t index = 0;
    for (const Json& value : At(expression, {"values"}))
      AddComplaints(errors, Indexed(at + ".values", index++), value, CheckLabelValue(Text(value)));
  }
}

std::string FormatLabelSelector(const Json& selector) {
  std::vector<std::string> parts;
  const Json& labels = At(selector, {"matchLabels"});
  if (labels.is_object()) {
    for (const auto& [key, value] : labels.items()) parts.push_back(key + "=" + Text(value));
  }
  for (const Json& expression : At(selector, {"matchExpressions"})) {
    const std::string key = StringAt(expression, {"key"});
    const std::string op = StringAt(expression, {"operator"});
    if (op == "Exists" || op == "DoesNotExist") {
      parts.push_back((op == "Exists" ? "" : "!") + key);
      continue;
    }
    std::vector<std::string> values = StringsOf(At(expression, {"values"}));
    std::sort(values.begin(), values.end());
    parts.push_back(StrCat(key, op == "In" ? " in (" : " notin (", Join(values, ","), ")"));
  }
  // Requirements are sorted by key, whatever kind they are.
  std::sort(parts.begin(), parts.end());
  return parts.empty() ? "<none>" : Join(parts, ",");
}

std::string FormatLabels(const Json& labels) {
  if (!labels.is_object() || labels.empty()) return "<none>";
  std::string text;
  for (const auto& [key, value] : labels.items()) {
    if (!text.empty()) text += ",";
    text += key + "=" + Text(value);
  }
  return text;
}

void ValidateRange(int64_t value, int64_t least, int64_t most, const std::string& field,
                   FieldErrors& errors) {
  if (value >= least && value <= most) return;
  AddInvalid(
      errors, field, value,
      "must be between " + std::to_string(least) + " and " + std::to_string(most) + ", inclusive");
}

void ValidatePortNumber(const Json& value, const std::string& field, FieldErrors& errors) {
  ValidateRange(value.is_number() ? value.get<int64_t>() : 0, 1, 65535, field, errors);
}

void ValidatePortNumberOrName(const Json& value, const std::string& field, FieldErrors& errors) {
  if (!value.is_string()) return ValidatePortNumber(value, field, errors);
  AddComplaints(errors, field, value, CheckPortName(Text(value)));
}

void ValidateOneOf(const Json& object, const char* name, const std::string& parent,
                   std::initializer_list<std::string_view> allowed, FieldErrors& errors) {
  const std::string value = StringAt(object, {name});
  if (!object.contains(name) || std::find(allowed.begin(), allowed.end(), value) != allowed.end())
    return;
  AddNotSupported(errors, parent + "." + name, value, allowed);
}

void ValidateIpAddress(const std::string& value, const std::string& field, FieldErrors& errors) {
  const std::optional<IpAddress> address = IpAddress::Parse(value);
  if (!address) {
    AddInvalid(errors, field, value,
               ParseLegacyIp(value)
                   ? "must not have leading 0s"
                   : "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)");
  } else if (address->is_v4_mapped()) {
    AddInvalid(errors, field, value, "must not be an IPv4-mapped IPv6 address");
  }
}

bool ValidateCanonicalIp(const std::string& value, const std::string& field, FieldErrors& errors) {
  const std::optional<IpAddress> address = IpAddress::Parse(value);
  if (!address || address->is_v4_mapped()) {
    ValidateIpAddress(value, field, errors);
    return false;
  }
  if (!address->is_v6 || address->ToString() == value) return true;
  AddInvalid(errors, field, value,
             StrCat("must be in canonical form (", Quoted(address->ToString()), ")"));
  return false;
}

void ValidateCidr(const std::string& value, const std::string& field, FieldErrors& errors) {
  const auto reject = [&](std::string_view why) { AddInvalid(errors, field, value, why); };
  const std::optional<IpPrefix> prefix = IpPrefix::Parse(value);
  if (!prefix)
    return reject(ParseLegacyCidr(value)
                      ? "must not have leading 0s in IP or prefix length"
                      : "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
  if (prefix->address.is_v4_mapped()) return reject("must not have an IPv4-mapped IPv6 address");
  if (*prefix != prefix->Masked()) reject("must not have bits set beyond the prefix length");
}

void ValidateRoutableIp(const std::string& value, const std::string& field, FieldErrors& errors) {
  const auto reject = [&](std::string_view why) { AddInvalid(errors, field, value, why); };
  const std::optional<IpAddress> address = ParseLegacyIp(value);
  if (!address) return reject("must be a valid IP address");
  if (address->is_unspecified()) reject("may not be unspecified (" + value + ")");
  if (address->is_loopback()) reject("may not be in the loopback range (127.0.0.0/8, ::1/128)");
  if (address->is_link_local_unicast())
    reject("may not be in the link-local range (169.254.0.0/16, fe80::/10)");
  if (address->is_link_local_multicast())
    reject("may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)");
}

void ValidateCountOrPercent(const Json& value, const std::string& field, FieldErrors& errors) {
  if (value.is_number()) {
    if (value < 0) AddInvalid(errors, field, value, "must be greater than or equal to 0");
    return;
  }
  if (!value.is_string()) return;
  std::string_view text = value.get_ref<const std::string&>();
  const bool percent = text.ends_with('%');
  if (percent) text.remove_suffix(1);
  if (!percent || text.empty() ||
      !std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isdigit(c); })) {
    AddInvalid(errors, field, value,
               "a valid percent string must be a numeric string followed by an ending '%' (e.g. "
               "'1%',  or '93%', regex used for validation is '[0-9]+%')");
  }
}

void ValidatePositiveQuantity(const Json& value, const std::string& field, FieldErrors& errors,
                              std::string_view complaint) {
  if (!value.is_string()) return;
  const absl::StatusOr<Quantity> quantity = Quantity::Parse(Text(value));
  if (quantity.ok() && (quantity->is_negative() || quantity->is_zero())) {
    AddInvalid(errors, field, value, complaint);
  }
}

void ValidateDomainPrefixedPath(const std::string& value, const std::string& field,
                                FieldErrors& errors) {
  if (value.empty()) return AddRequired(errors, field);
  const size_t slash = value.find('/');
  if (slash == 0 || slash == std::string::npos || slash + 1 == value.size()) {
    return AddInvalid(errors, field, value,
                      "must be a domain-prefixed path (such as \"acme.io/foo\")");
  }
  const std::string domain = value.substr(0, slash);
  AddComplaints(errors, field, domain, CheckDns1123Subdomain(domain));
  const std::string path = value.substr(slash + 1);
  const bool fits = std::all_of(path.begin(), path.end(), [](char c) {
    return absl::ascii_isalnum(c) ||
           std::string_view("/-._~%!$&'()*+,;=:").find(c) != std::string_view::npos;
  });
  if (!fits) {
    AddInvalid(errors, field, path,
               "Invalid path (regex used for validation is '[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+')");
  }
}

void ValidateObjectReference(const Json& reference, const std::string& field, FieldErrors& errors) {
  for (const char* part : {"kind", "name"}) {
    const std::string text = StringAt(reference, {part});
    const std::string at = field + "." + part;
    if (text.empty()) {
      AddRequired(errors, at);
    } else {
      AddComplaints(errors, at, text, CheckName(NameRule::kPathSegment, text));
    }
  }
}

void ValidateImmutable(const Json& value, const Json& old, const std::string& field,
                       FieldErrors& errors) {
  if (!SemanticEqual(value, old)) AddInvalid(errors, field, value, "field is immutable");
}

void ValidateImmutableField(std::string_view type, const std::string& field, const Json& parent,
                            const Json& old_parent, const std::string& prefix,
                            FieldErrors& errors) {
  if (!TypedFieldEqual(type, field, parent, old_parent))
    AddInvalid(errors, prefix + field, At(parent, {field}), "field is immutable");
}

}  // namespace pintle::model
