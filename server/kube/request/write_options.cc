#include "server/kube/request/write_options.h"

#include "absl/strings/str_format.h"
#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/request/media.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {
namespace {

constexpr char kIgnoreReadError[] = "ignoreStoreReadErrorWithClusterBreakingPotential";

constexpr std::string_view kMetaGroup = "meta.k8s.io";
constexpr size_t kMaxFieldManager = 128;  // bytes

Result<bool> ParseDryRun(std::string_view kind, const std::vector<std::string>& values) {
  FieldErrors errors;
  for (const std::string& value : values) {
    if (value != "All") {
      AddNotSupported(errors, "dryRun", values, {"All"});
      return InvalidKind(kMetaGroup, kind, "", errors);
    }
  }
  return !values.empty();
}

StatusError BadPropagation(const Json& value) {
  FieldErrors errors;
  AddNotSupported(errors, "propagationPolicy", value,
                  {"Foreground", "Background", "Orphan", "nil"});
  return InvalidKind(kMetaGroup, "DeleteOptions", "", errors);
}

Result<Propagation> ParsePropagation(const Json& value) {
  if (value.is_null()) return Propagation::kUnspecified;
  if (value == "Orphan") return Propagation::kOrphan;
  if (value == "Background") return Propagation::kBackground;
  if (value == "Foreground") return Propagation::kForeground;
  return BadPropagation(value);
}

// The old field for the same thing: true is Orphan, false is Background.
Result<Propagation> SettlePropagation(const Json& policy, std::optional<bool> orphan) {
  KUBE_ASSIGN_OR_RETURN(Propagation propagation, ParsePropagation(policy));
  if (!orphan) return propagation;
  if (propagation == Propagation::kUnspecified)
    return *orphan ? Propagation::kOrphan : Propagation::kBackground;
  FieldErrors errors;
  AddInvalid(errors, "propagationPolicy", policy,
             "orphanDependents and deletionPropagation cannot be both set");
  return InvalidKind(kMetaGroup, "DeleteOptions", "", errors);
}

const Definition* DeleteOptionsType() {
  return BuiltInSchema().Find("io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions");
}

// Printable ASCII: whatever else a header may hold is no name.
std::string ProgramOf(std::string_view user_agent) {
  std::string program;
  for (const char c : user_agent.substr(0, user_agent.find('/'))) {
    if (c >= 0x20 && c < 0x7f && program.size() < kMaxFieldManager) program += c;
  }
  return program.empty() ? "unknown" : program;
}

Result<Json> DeleteOptionsInQuery(const RequestInfo& info) {
  const QueryParameters& query = info.query;
  Json sent = Json::object();
  if (query.Has("dryRun")) sent["dryRun"] = query.All("dryRun");
  KUBE_ASSIGN_OR_RETURN(const std::optional<int64_t> grace, query.Integer("gracePeriodSeconds"));
  if (grace) sent["gracePeriodSeconds"] = *grace;
  if (query.Has("propagationPolicy")) sent["propagationPolicy"] = query.Get("propagationPolicy");
  for (const char* name : {"uid", "resourceVersion"}) {
    // A collection's resourceVersion is that of its list.
    if (info.verb == Verb::kDelete && !query.Get(name).empty())
      sent["preconditions"][name] = query.Get(name);
  }
  if (query.Has("orphanDependents")) sent["orphanDependents"] = query.Flag("orphanDependents");
  if (query.Has(kIgnoreReadError)) sent[kIgnoreReadError] = query.Flag(kIgnoreReadError);
  return sent;
}

Result<WriteOptions> ParseDeleteOptions(const RequestInfo& info, const net::HttpRequest& request) {
  WriteOptions options;
  KUBE_ASSIGN_OR_RETURN(options.sent, request.body.empty()
                                          ? DeleteOptionsInQuery(info)
                                          : ParseBody(request, DeleteOptionsType(), nullptr));
  // Generated clients send the options that their caller has left out as `null`.
  if (options.sent.is_null()) options.sent = Json::object();
  KUBE_ASSIGN_OR_RETURN(options.deletion, DeleteOptionsOf(options.sent));
  options.dry_run = options.deletion.dry_run;
  return options;
}

}  // namespace

void ValidateFieldManager(std::string_view manager, const std::string& field, FieldErrors& errors) {
  if (manager.size() > kMaxFieldManager)
    AddTooLong(errors, field, static_cast<int>(kMaxFieldManager));
  for (size_t i = 0; i < manager.size(); ++i) {
    const auto byte = static_cast<unsigned char>(manager[i]);
    if (byte >= 0x20 && byte != 0x7f) continue;
    AddInvalid(errors, field, std::string(manager),
               absl::StrFormat("invalid character U+%04X (at position %d)", byte, i));
  }
}

Result<WriteOptions> ParseWriteOptions(const RequestInfo& info, const net::HttpRequest& request) {
  if (info.verb == Verb::kDelete || info.verb == Verb::kDeleteCollection)
    return ParseDeleteOptions(info, request);
  const std::string_view kind = info.verb == Verb::kUpdate  ? "UpdateOptions"
                                : info.verb == Verb::kPatch ? "PatchOptions"
                                                            : "CreateOptions";
  const QueryParameters& query = info.query;
  WriteOptions options;
  KUBE_ASSIGN_OR_RETURN(options.dry_run, ParseDryRun(kind, query.All("dryRun")));
  options.field_manager = query.Get("fieldManager");
  FieldErrors errors;
  ValidateFieldManager(options.field_manager, "fieldManager", errors);
  const std::string_view validation = query.Get("fieldValidation");
  if (validation == "Strict") {
    options.field_validation = FieldValidation::kStrict;
  } else if (validation == "Ignore") {
    options.field_validation = FieldValidation::kIgnore;
  } else if (!validation.empty() && validation != "Warn") {
    AddNotSupported(errors, "fieldValidation", std::string(validation),
                    {"Ignore", "Strict", "Warn"});
  }
  options.force = query.Flag("force");
  if (!errors.empty()) return InvalidKind(kMetaGroup, kind, "", errors);
  if (options.dry_run) options.sent["dryRun"] = query.All("dryRun");
  if (!validation.empty()) options.sent["fieldValidation"] = validation;
  if (options.field_manager.empty()) {
    options.field_manager = ProgramOf(request.headers.Get("user-agent"));
  } else {
    options.sent["fieldManager"] = options.field_manager;
  }
  return options;
}

Result<DeleteOptions> DeleteOptionsOf(Json& body) {
  if (!body.is_object()) return BadRequest("the body of a delete request must be DeleteOptions");
  if (const Definition* definition = DeleteOptionsType(); definition != nullptr) {
    if (absl::Status status = DecodeObject(*definition, body, nullptr); !status.ok())
      return BadRequest(
          StrCat("DeleteOptions in version \"v1\" cannot be handled as a "
                 "DeleteOptions: ",
                 std::string(status.message())));
  }
  DeleteOptions options;
  if (body.contains("gracePeriodSeconds"))
    options.grace_period_seconds = IntAt(body, {"gracePeriodSeconds"});
  options.ignores_read_error = At(body, {kIgnoreReadError}) == true;
  for (const char* other :
       {"gracePeriodSeconds", "orphanDependents", "preconditions", "propagationPolicy"}) {
    if (!options.ignores_read_error || !body.contains(other)) continue;
    FieldErrors errors;
    AddInvalid(errors, kIgnoreReadError, true,
               std::string("cannot be set together with .") + other);
    return InvalidKind(kMetaGroup, "DeleteOptions", "", errors);
  }
  const Json& orphan = At(body, {"orphanDependents"});
  KUBE_ASSIGN_OR_RETURN(
      options.propagation,
      SettlePropagation(At(body, {"propagationPolicy"}),
                        orphan.is_null() ? std::nullopt : std::optional<bool>(orphan == true)));
  const Json& given = At(body, {"preconditions"});
  if (given.contains("uid")) options.uid_precondition = StringAt(given, {"uid"});
  if (given.contains("resourceVersion"))
    options.resource_version_precondition = StringAt(given, {"resourceVersion"});
  const std::vector<std::string> dry_run = StringsOf(At(body, {"dryRun"}));
  KUBE_ASSIGN_OR_RETURN(options.dry_run, ParseDryRun("DeleteOptions", dry_run));
  return options;
}

}  // namespace pintle::server::kube
