#include "server/kube/request/media.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json_limits.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

Result<IncludeObject> FindIncludeObject(const QueryParameters& query) {
  const std::string_view value = query.Get("includeObject");
  if (value.empty() || value == "Metadata") return IncludeObject::kMetadata;
  if (value == "Object") return IncludeObject::kObject;
  if (value == "None") return IncludeObject::kNone;
  return BadRequest(StrCat(
      "Unable to convert to Table as requested: includeObject: Invalid value: ", Quoted(value),
      ": must be 'Metadata', 'Object', 'None', or empty"));
}

constexpr std::string_view kOffered =
    "application/json, application/yaml, application/vnd.kubernetes.protobuf";

std::optional<Encoding> EncodingOf(std::string_view type) {
  if (type == "application/json" || type == "application/*" || type == "*/*" || type == "*")
    return Encoding::kJson;
  if (type == "application/yaml") return Encoding::kYaml;
  if (type == kProtobufType) return Encoding::kProtobuf;
  return std::nullopt;
}

// What can be had of this kind, in this way.
struct Offer {
  bool watch = false;
  bool text_only = false;  // a WebSocket's messages are texts here
  bool protobuf = true;    // whole objects; metadata can always be had
  bool table = true;

  explicit Offer(const net::HttpRequest& request, const RequestInfo& info)
      : watch(info.verb == Verb::kWatch),
        text_only(watch && net::OffersWebSocket(request)),
        protobuf(FindProtobufKind(BuiltInSchema(), info.resource->group_version(),
                                  info.resource->kind) != nullptr),
        table(!info.resource->is_review) {}

  StatusError Refusal(const MediaClause& first) const {
    std::string offered(kOffered);
    if (watch && (first.type != kProtobufType || first.Parameter("as") != "Table")) {
      offered = "application/json;stream=watch";
      if (!text_only) StrAppend(&offered, ", ", kProtobufType, ";stream=watch");
    }
    if (!watch && !protobuf) offered = "application/json, application/yaml";
    return NotAcceptable(StrCat("only the following media types are accepted: ", offered));
  }
};

bool SetTransform(const MediaClause& clause, ResponseForm& form) {
  const std::string_view as = clause.Parameter("as");
  const std::string_view version = clause.Parameter("v");
  if (as.empty()) return version.empty() && clause.Parameter("g").empty();
  if (clause.Parameter("g") != "meta.k8s.io" || (version != "v1" && version != "v1beta1"))
    return false;
  form.meta_version = std::string(version);
  if (as == "Table") {
    form.transform = Transform::kTable;
  } else if (as == "PartialObjectMetadata") {
    form.transform = Transform::kPartial;
  } else if (as == "PartialObjectMetadataList") {
    form.transform = Transform::kPartialList;
  } else {
    return false;
  }
  return true;
}

// What a clause asks for; false when it cannot be served.
bool Serves(const MediaClause& clause, const Offer& offer, ResponseForm& form) {
  const std::optional<Encoding> encoding = EncodingOf(clause.type);
  if (!encoding || !SetTransform(clause, form)) return false;
  if (form.transform == Transform::kTable && !offer.table) return false;
  form.encoding = *encoding;
  form.pretty = form.pretty || clause.Parameter("pretty") == "1";
  if (form.encoding == Encoding::kYaml) return !offer.watch;  // nothing would part two events
  if (form.encoding == Encoding::kJson) return true;
  if (offer.text_only || form.transform == Transform::kTable) return false;
  return offer.protobuf || form.transform != Transform::kNone;
}

int WildcardsOf(const MediaClause& clause) {
  return (clause.type.starts_with('*') ? 1 : 0) + (clause.type.ends_with('*') ? 1 : 0);
}

// Each request asks twice, and mostly with the same header as the one before. The result is valid
// until the thread's next call.
const std::vector<MediaClause>& ClausesOfRequest(const net::HttpRequest& request) {
  constexpr size_t kMaxRememberedBytes = 1024;
  thread_local std::optional<std::string> parsed;
  thread_local std::vector<MediaClause> clauses;
  const std::string_view accept = request.headers.Get("accept");
  if (parsed == accept) return clauses;
  parsed.reset();
  clauses = ParseAccept(accept);
  if (accept.size() <= kMaxRememberedBytes) parsed = accept;
  return clauses;
}

bool WantsPretty(const net::HttpRequest& request, const QueryParameters& query) {
  // Unlike the other flags, this one is read by Go's strconv.ParseBool.
  static constexpr std::string_view kTrue[] = {"1", "t", "T", "true", "True", "TRUE"};
  if (const std::string_view value = query.Get("pretty"); !value.empty())
    return std::ranges::count(kTrue, value) > 0;
  const std::string_view agent = request.headers.Get("user-agent");
  return agent.starts_with("curl") || agent.starts_with("Wget") || agent.starts_with("Mozilla/5.0");
}

}  // namespace

std::string_view ContentTypeOf(Encoding encoding) {
  if (encoding == Encoding::kJson) return kJsonType;
  return encoding == Encoding::kYaml ? kYamlType : kProtobufType;
}

std::string_view MediaClause::Parameter(std::string_view name) const {
  for (const auto& [key, value] : parameters) {
    if (key == name) return value;
  }
  return {};
}

std::vector<MediaClause> ParseAccept(std::string_view accept) {
  std::vector<MediaClause> clauses;
  constexpr size_t kMaxAcceptBytes = 16 << 10;  // what follows is not offered
  if (accept.size() > kMaxAcceptBytes) {
    const size_t comma = accept.rfind(',', kMaxAcceptBytes);
    accept = accept.substr(0, comma == std::string_view::npos ? kMaxAcceptBytes : comma);
  }
  for (std::string_view piece : Split(accept, ',')) {
    if (Trim(piece).empty()) continue;
    const std::vector<std::string_view> parts = Split(piece, ';');
    MediaClause clause;
    clause.type = Lower(Trim(parts[0]));
    for (size_t i = 1; i < parts.size(); ++i) {
      const std::string_view parameter = Trim(parts[i]);
      const size_t equals = std::min(parameter.find('='), parameter.size());
      clause.parameters.emplace_back(
          Lower(parameter.substr(0, equals)),
          Trim(parameter.substr(std::min(equals + 1, parameter.size()))));
    }
    if (!clause.Parameter("q").empty() && !ParseNumber(clause.Parameter("q"), clause.quality))
      clause.quality = 1;
    clauses.push_back(std::move(clause));
  }
  std::stable_sort(clauses.begin(), clauses.end(), [](const MediaClause& a, const MediaClause& b) {
    if (a.quality != b.quality) return a.quality > b.quality;
    return WildcardsOf(a) < WildcardsOf(b);
  });
  return clauses;
}

Encoding EncodingOfPages(const net::HttpRequest& request) {
  const std::string_view accept = request.headers.Get("accept");
  if (!Contains(accept, "yaml") && !Contains(accept, "protobuf")) return Encoding::kJson;
  for (const MediaClause& clause : ClausesOfRequest(request)) {
    if (clause.Parameter("as") == "Table") continue;
    if (const std::optional<Encoding> each = EncodingOf(clause.type)) return *each;
  }
  return Encoding::kJson;
}

Result<ResponseForm> NegotiateForm(const net::HttpRequest& request, const RequestInfo& info) {
  ResponseForm form;
  form.pretty = WantsPretty(request, info.query);
  const std::vector<MediaClause>& clauses = ClausesOfRequest(request);
  if (clauses.empty()) return form;
  const Offer offer(request, info);
  bool found = false;
  for (size_t i = 0; i < clauses.size() && !found; ++i) {
    ResponseForm served = form;
    found = Serves(clauses[i], offer, served);
    if (found) form = std::move(served);
  }
  // Accept is then meant for the backend; only errors are ours to encode.
  if (!found && IsRelayed(info.handler())) return form;
  if (!found) return offer.Refusal(clauses.front());
  if (form.transform == Transform::kTable) {
    KUBE_ASSIGN_OR_RETURN(form.include_object, FindIncludeObject(info.query));
  }
  return form;
}

Result<Json> ParseBody(const net::HttpRequest& request, const Definition* expected,
                       StrictProblems* problems) {
  const std::string_view header = request.headers.Get("content-type");
  const std::string type = Lower(Trim(header.substr(0, header.find(';'))));
  if (type == "application/yaml") return ParseYaml(request.body, problems);
  const bool protobuf = type == kProtobufType;
  if (!type.empty() && !protobuf && type != "application/json")
    return UnsupportedMediaType(
        StrCat("the body of the request was in an unknown format - accepted media types include: ",
               kOffered));
  absl::StatusOr<Json> parsed = protobuf ? DecodeProtobuf(BuiltInSchema(), expected, request.body)
                                         : ParseJsonBody(request.body, problems);
  if (!parsed.ok()) return BadRequest(std::string(parsed.status().message()));
  // Lists and embedded JSON add levels that the decoder does not count, and objects are stored as
  // JSON.
  if (protobuf && MeasureJson(*parsed).depth > kMaxJsonDepth)
    return BadRequest("exceeded max depth");
  return *std::move(parsed);
}

}  // namespace pintle::server::kube
