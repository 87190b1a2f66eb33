#include "server/kube/handlers/list_options.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxToken = 4096;
constexpr size_t kMaxSelector = 64 << 10;
constexpr size_t kMaxSelectorTerms = 500;  // each is tested against every object

constexpr std::string_view kMatchField = "resourceVersionMatch";
constexpr std::string_view kInitialField = "sendInitialEvents";

void AddForbiddenOption(FieldErrors& errors, std::string_view field, std::string_view why) {
  AddForbidden(errors, std::string(field), why);
}

// Both in the order and the words of upstream's ValidateListOptions.
FieldErrors CheckListCombination(const QueryParameters& query) {
  FieldErrors errors;
  const std::string_view match = query.Get(kMatchField);
  if (!match.empty()) {
    const std::string_view version = query.Get("resourceVersion");
    if (version.empty())
      AddForbiddenOption(errors, kMatchField,
                         "resourceVersionMatch is forbidden unless resourceVersion is provided");
    if (!query.Get("continue").empty())
      AddForbiddenOption(errors, kMatchField,
                         "resourceVersionMatch is forbidden when continue is provided");
    if (match != "Exact" && match != "NotOlderThan")
      AddNotSupported(errors, std::string(kMatchField), std::string(match),
                      {"Exact", "NotOlderThan", ""});
    if (match == "Exact" && version == "0")
      AddForbiddenOption(errors, kMatchField,
                         "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\"");
  }
  if (query.Has(kInitialField))
    AddForbiddenOption(errors, kInitialField, "sendInitialEvents is forbidden for list");
  return errors;
}

FieldErrors CheckWatchCombination(const QueryParameters& query) {
  FieldErrors errors;
  const std::string_view match = query.Get(kMatchField);
  const bool not_older = match == "NotOlderThan";
  if (query.Has(kInitialField) && !not_older)
    AddForbiddenOption(errors, kMatchField,
                       "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan");
  if (match.empty()) return errors;
  if (!query.Has(kInitialField))
    AddForbiddenOption(
        errors, kMatchField,
        "resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided");
  if (!not_older)
    AddNotSupported(errors, std::string(kMatchField), std::string(match), {"NotOlderThan"});
  if (!query.Get("continue").empty())
    AddForbiddenOption(errors, kMatchField,
                       "resourceVersionMatch is forbidden when continue is provided");
  return errors;
}

Result<Done> RefuseIfAny(const FieldErrors& errors) {
  if (errors.empty()) return Done{};
  return InvalidKind("meta.k8s.io", "ListOptions", "", errors);
}

VersionMatch MatchOf(const QueryParameters& query) {
  const std::string_view match = query.Get(kMatchField);
  if (match.empty()) return VersionMatch::kUnset;
  return match == "Exact" ? VersionMatch::kExact : VersionMatch::kNotOlderThan;
}

Result<Selection> ParseSelection(const Resource& resource, const QueryParameters& query) {
  const std::string_view labels = query.Get("labelSelector");
  const std::string_view fields = query.Get("fieldSelector");
  if (labels.size() > kMaxSelector || fields.size() > kMaxSelector)
    return BadRequest("the selector is too long");
  absl::StatusOr<LabelSelector> by_labels = LabelSelector::Parse(labels);
  if (!by_labels.ok()) return BadRequest(std::string(by_labels.status().message()));
  absl::StatusOr<FieldSelector> by_fields = FieldSelector::Parse(resource.field_labels, fields);
  if (!by_fields.ok()) return BadRequest(std::string(by_fields.status().message()));
  if (by_labels->requirements().size() + by_fields->terms().size() > kMaxSelectorTerms)
    return BadRequest(StrCat("the selector has more than ", kMaxSelectorTerms, " terms"));
  return Selection{*std::move(by_labels), *std::move(by_fields)};
}

// "a/b" as it is; "../x", "a//b", "/a" are not clean.
bool IsCleanKey(std::string_view start) {
  if (start.empty() || start.front() == '/') return false;
  while (!start.empty()) {
    const size_t slash = start.find('/');
    const std::string_view part = start.substr(0, slash);
    if (part.empty() || part == "." || part == "..") return false;
    if (slash == std::string_view::npos) return true;
    start.remove_prefix(slash + 1);
  }
  return true;
}

// 0: any that is recent enough.
int64_t ExactRevision(const ListOptions& options) {
  if (options.token) return std::max<int64_t>(0, options.token->revision);
  const bool is_exact = options.match == VersionMatch::kExact ||
                        (options.match == VersionMatch::kUnset && options.limit > 0);
  return is_exact ? options.resource_version.value_or(0) : 0;
}

}  // namespace

ContinueToken ContinueToken::At(const Resource& resource, int64_t revision, std::string_view key) {
  return {revision, std::string(key.substr(resource.storage_prefix.size() + 1))};
}

std::string ContinueToken::Encode() const {
  const Json token = {{"v", "meta.k8s.io/v1"}, {"rv", revision}, {"start", start}};
  std::string encoded = absl::WebSafeBase64Escape(Dump(token));
  encoded.erase(std::find(encoded.begin(), encoded.end(), '='), encoded.end());
  return encoded;
}

Result<ContinueToken> ContinueToken::Parse(std::string_view text) {
  const auto refuse = [](std::string_view why) {
    return BadRequest(StrCat("invalid continue token: ", why));
  };
  std::string bytes;
  if (text.size() > kMaxToken || !absl::WebSafeBase64Unescape(std::string(text), &bytes))
    return refuse("continue key is not valid: illegal base64 data");
  const Json json = ParseBoundedJson(bytes);
  if (!json.is_object()) return refuse("continue key is not valid: invalid JSON");
  if (StringAt(json, {"v"}) != "meta.k8s.io/v1")
    return refuse(
        StrCat("continue key is not valid: server does not recognize this encoded "
               "version ",
               Quoted(StringAt(json, {"v"}))));
  ContinueToken token;
  token.revision = IntAt(json, {"rv"});
  token.start = StringAt(json, {"start"});
  if (token.revision == 0)
    return refuse("continue key is not valid: incorrect encoded start resourceVersion");
  if (!IsCleanKey(token.start)) return refuse(StrCat("continue key is not valid: ", token.start));
  return token;
}

Result<std::optional<int64_t>> ParseResourceVersion(const QueryParameters& query) {
  const std::string_view text = query.Get("resourceVersion");
  if (text.empty()) return std::optional<int64_t>();
  int64_t version = 0;
  if (!ParseInteger(text, version) || version < 0)
    return BadRequest(StrCat("resourceVersion: Invalid value: ", Quoted(text),
                             ": strconv.ParseUint: parsing ", Quoted(text), ": invalid syntax"));
  return std::optional<int64_t>(version);
}

kv::KeyRange TakeRange(const RequestInfo& info, Selection& selection) {
  const Resource& resource = *info.resource;
  const bool place_known = !resource.namespaced || !info.name_space.empty();
  std::string name = info.name;
  if (name.empty() && place_known) name = selection.fields.TakeName();
  if (name.empty()) return CollectionRange(resource, info.name_space);
  return {StorageKey(resource, {info.name_space, name}), ""};
}

Result<int64_t> ListOptions::RevisionIn(const StoreView& view) const {
  const int64_t exact = ExactRevision(*this);
  const int64_t asked = std::max(exact, resource_version.value_or(0));
  if (asked > view.revision()) return TooLargeResourceVersion(asked, view.revision());
  return exact > 0 ? exact : view.revision();
}

kv::KeyRange ListOptions::RestOf(const Resource& resource, const kv::KeyRange& whole) const {
  if (!token) return whole;
  // The client writes the token: it may narrow the authorized range, never move it.
  const std::string end = whole.single() ? kv::KeyAfter(whole.key) : std::string(whole.end);
  const std::string key =
      std::clamp(StrCat(resource.storage_prefix, "/", token->start), std::string(whole.key), end);
  return {key, end};
}

Json ListMetadata(const Call& call, const ListOptions& options, int64_t revision,
                  const kv::KeyRange* rest) {
  Json metadata = {{"resourceVersion", StrCat(revision)}};
  if (rest == nullptr) return metadata;
  metadata["continue"] = ContinueToken::At(call.resource(), revision, rest->key).Encode();
  if (options.selection.empty())
    metadata["remainingItemCount"] =
        std::max<int64_t>(call.face.store.view().At(revision).Count(*rest).value_or(1), 1);
  return metadata;
}

std::optional<int64_t> ListOptions::least_revision() const {
  if (!token) return resource_version;
  return token->revision > 0 ? std::optional(token->revision) : std::nullopt;
}

Result<ListOptions> ParseListOptions(const Resource& resource, const QueryParameters& query) {
  ListOptions options;
  KUBE_ASSIGN_OR_RETURN(options.selection, ParseSelection(resource, query));
  KUBE_ASSIGN_OR_RETURN(std::optional<int64_t> limit, query.Integer("limit"));
  options.limit = std::max<int64_t>(0, limit.value_or(0));
  KUBE_RETURN_IF_ERROR(RefuseIfAny(CheckListCombination(query)));
  options.match = MatchOf(query);
  const Result<std::optional<int64_t>> version = ParseResourceVersion(query);
  if (const std::string_view token = query.Get("continue"); !token.empty()) {
    KUBE_ASSIGN_OR_RETURN(options.token, ContinueToken::Parse(token));
    if (!version.ok() || version->value_or(0) != 0)
      return BadRequest("specifying resource version is not allowed when using continue");
  }
  if (!version.ok()) return version.error();
  options.resource_version = *version;
  return options;
}

Result<WatchOptions> ParseWatchOptions(const Resource& resource, const QueryParameters& query) {
  WatchOptions options;
  KUBE_ASSIGN_OR_RETURN(options.selection, ParseSelection(resource, query));
  KUBE_RETURN_IF_ERROR(RefuseIfAny(CheckWatchCombination(query)));
  KUBE_ASSIGN_OR_RETURN(options.resource_version, ParseResourceVersion(query));
  options.initial_state = query.Has(kInitialField) ? query.Flag(kInitialField)
                                                   : options.resource_version.value_or(0) == 0;
  options.bookmarks = query.Flag("allowWatchBookmarks");
  KUBE_ASSIGN_OR_RETURN(std::optional<int64_t> timeout, query.Integer("timeoutSeconds"));
  options.timeout_seconds = std::max<int64_t>(0, timeout.value_or(0));
  return options;
}

}  // namespace pintle::server::kube
