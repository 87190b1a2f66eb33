// Kubernetes' URL library.
#include <memory>
#include <string>

#include "object/model/cel/library/overload.h"
#include "object/model/formats/url.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

struct UrlValue {
  static constexpr std::string_view kTypeName = "kubernetes.URL";
  Url url;
  bool operator==(const UrlValue&) const = default;
};

Value ParseUrl(const Call& call) {
  if (!call.budget.Allocate(3 * call[0].text().size() + sizeof(Url))) return {};
  absl::StatusOr<Url> url = Url::Parse(call[0].text());
  const absl::Status status = url.ok() ? Url::CheckRequestUri(call[0].text()) : url.status();
  if (status.ok()) return Value::Opaque(UrlValue{*std::move(url)});
  return Value::Error(
      StrCat("URL parse error during conversion from string: ", std::string(status.message())));
}

template <auto Part>
Value PartOfUrl(const Call& call) {
  return call.NewString(std::string(std::invoke(Part, call[0].opaque<UrlValue>().url)));
}

Value QueryOfUrl(const Call& call) {
  const Url& url = call[0].opaque<UrlValue>().url;
  if (!call.budget.Allocate(url.query.size() * sizeof(Value))) return {};
  Value::Entries entries;
  for (auto& [name, texts] : url.QueryValues()) {
    Value::List values;
    values.reserve(texts.size());
    for (std::string& text : texts) values.push_back(Value::String(std::move(text)));
    entries.emplace_back(Value::String(name), call.NewList(std::move(values)));
  }
  return Value::OfSortedEntries(std::move(entries));
}

}  // namespace

Library UrlLibrary() {
  return {{"url", "(string) kubernetes.URL", ParseUrl, RewritesFirst},
          {"isURL", "(string) bool",
           [](const Call& call) {
             return Value::Bool(call.budget.Step(call[0].text().size()) &&
                                Url::CheckRequestUri(call[0].text()).ok());
           }},
          {"getScheme", "kubernetes.URL.() string", PartOfUrl<&Url::scheme>},
          {"getHost", "kubernetes.URL.() string", PartOfUrl<&Url::host>},
          {"getHostname", "kubernetes.URL.() string", PartOfUrl<&Url::hostname>},
          {"getPort", "kubernetes.URL.() string", PartOfUrl<&Url::port>},
          {"getEscapedPath", "kubernetes.URL.() string", PartOfUrl<&Url::path>},
          {"getQuery", "kubernetes.URL.() map<string, list<string>>", QueryOfUrl}};
}

}  // namespace pintle::model::cel
