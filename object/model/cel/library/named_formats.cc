// Kubernetes' format library: format.dns1123Label().validate(text) and its like.
#include <algorithm>
#include <string>
#include <utility>

#include "object/model/cel/library/overload.h"
#include "object/model/formats/string_formats.h"
#include "object/model/formats/url.h"
#include "object/names.h"

namespace pintle::model::cel {
namespace {

constexpr std::string_view kFormatNamespace = "format.";

struct NamedFormat {
  static constexpr std::string_view kTypeName = "kubernetes.NamedFormat";
  std::string_view function;
  Complaints (*check)(std::string_view text);
  bool operator==(const NamedFormat& other) const { return function == other.function; }
};

// A generateName may end with a dash.
template <Complaints (*Check)(std::string_view)>
Complaints CheckPrefix(std::string_view text) {
  if (text.size() < 2 || !text.ends_with('-')) return Check(text);
  return Check(std::string(text.substr(0, text.size() - 2)) + "a");
}

Complaints CheckSchemaFormat(std::string_view format, std::string_view text,
                             const char* complaint) {
  return FindStringFormat(format)(text) ? Complaints() : Complaints{complaint};
}

Complaints CheckUri(std::string_view text) {
  const absl::Status status = Url::CheckRequestUri(text);
  return status.ok() ? Complaints() : Complaints{std::string(status.message())};
}

constexpr NamedFormat kNamedFormats[] = {
    {"format.dns1123Label", CheckDns1123Label},
    {"format.dns1123Subdomain", CheckDns1123Subdomain},
    {"format.dns1035Label", CheckDns1035Label},
    {"format.dns1123LabelPrefix", CheckPrefix<CheckDns1123Label>},
    {"format.dns1123SubdomainPrefix", CheckPrefix<CheckDns1123Subdomain>},
    {"format.dns1035LabelPrefix", CheckPrefix<CheckDns1035Label>},
    {"format.qualifiedName", CheckQualifiedName},
    {"format.labelValue", CheckLabelValue},
    {"format.uri", CheckUri},
    {"format.uuid",
     [](std::string_view text) {
       return CheckSchemaFormat("uuid", text, "does not match the UUID format");
     }},
    {"format.byte",
     [](std::string_view text) { return CheckSchemaFormat("byte", text, "invalid base64"); }},
    {"format.date",
     [](std::string_view text) { return CheckSchemaFormat("date", text, "invalid date"); }},
    {"format.datetime", [](std::string_view text) {
       return CheckSchemaFormat("datetime", text, "invalid datetime");
     }}};

Value FormatNamed(const Call& call) {
  for (const NamedFormat& format : kNamedFormats) {
    if (format.function.substr(kFormatNamespace.size()) == call[0].text())
      return Value::Some(Value::Opaque(format));
  }
  return Value::None();
}

Value ValidateFormat(const Call& call) {
  Value::List complaints;
  for (std::string& each : call[0].opaque<NamedFormat>().check(call.Scan(1)))
    complaints.push_back(call.NewString(std::move(each)));
  return complaints.empty() ? Value::None() : Value::Some(call.NewList(std::move(complaints)));
}

// Upstream's estimate assumes its longest pattern, and a call counts the shortest here.
Estimate RunsFormat(Extents arguments) {
  const Size size = arguments[1].size;
  return {SaturatingMultiply(ScanCost(size.max), size.min == size.max ? 8 : 32)};
}

template <size_t... Index>
Library FormatConstants(std::index_sequence<Index...> /*indexes*/) {
  return {{kNamedFormats[Index].function, "() kubernetes.NamedFormat",
           [](const Call&) { return Value::Opaque(kNamedFormats[Index]); }}...};
}

}  // namespace

Library NamedFormatLibrary() {
  Library library = FormatConstants(std::make_index_sequence<std::size(kNamedFormats)>());
  library.push_back({"format.named", "(string) optional<kubernetes.NamedFormat>", FormatNamed});
  library.push_back({"validate", "kubernetes.NamedFormat.(string) optional<list<string>>",
                     ValidateFormat, RunsFormat});
  return library;
}

}  // namespace pintle::model::cel
