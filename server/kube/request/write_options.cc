#include "server/kube/request/write_options.h"

#include "absl/strings/str_format.h"
#include "server/kube/meta/text.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/request/media.h"
#include "server/kube/request/requester.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kMetaGroup = "meta.k8s.io";

Result<bool> ParseDryRun(std::string_view kind, const std::vector<std::string>& values) {
  FieldErrors errors;
  for (const std::string& value : values) {
    if (value != "All") {
      Json list = Json::array();
      for (const std::string& each : values) list.push_back(each);
      AddNotSupported(errors, "dryRun", list, {"All"});
      return InvalidKind(kMetaGroup, kind, "", errors);
    }
  }
  return !values.empty();
}

StatusError BadPropagation(std::string_view value) {
  FieldErrors errors;
  AddNotSupported(errors, "propagationPolicy", std::string(value),
                  {"Foreground", "Background", "Orphan", "nil"});
  return InvalidKind(kMetaGroup, "DeleteOptions", "", errors);
}

Result<Propagation> ParsePropagation(std::string_view value) {
  if (value.empty()) return Propagation::kUnspecified;
  if (value == "Orphan") return Propagation::kOrphan;
  if (value == "Background") return Propagation::kBackground;
  if (value == "Foreground") return Propagation::kForeground;
  return BadPropagation(value);
}

// The old field for the same thing: true is Orphan, false is Background.
Result<Propagation> SettlePropagation(std::string_view policy, std::optional<bool> orphan) {
  KUBE_ASSIGN_OR_RETURN(Propagation propagation, ParsePropagation(policy));
  if (!orphan) return propagation;
  if (propagation == Propagation::kUnspecified)
    return *orphan ? Propagation::kOrphan : Propagation::kBackground;
  FieldErrors errors;
  AddInvalid(errors, "propagationPolicy", std::string(policy),
             "orphanDependents and deletionPropagation cannot be both set");
  return InvalidKind(kMetaGroup, "DeleteOptions", "", errors);
}

const Definition* DeleteOptionsIn(const Schema& schema) {
  return schema.Find("io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions");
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

Result<CommonWriteOptions> ParseWriteOptions(std::string_view kind, const QueryParameters& query) {
  CommonWriteOptions options;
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
  return options;
}

Result<DeleteOptions> DeleteOptionsOf(Json body, const Schema& schema) {
  if (!body.is_object()) return BadRequest("the body of a delete must be DeleteOptions");
  if (const Definition* definition = DeleteOptionsIn(schema); definition != nullptr) {
    if (absl::Status status = DecodeObject(*definition, body, nullptr); !status.ok())
      return BadRequest(
          StrCat("DeleteOptions in version \"v1\" cannot be handled as a "
                 "DeleteOptions: ",
                 std::string(status.message())));
  }
  DeleteOptions options;
  if (body.contains("gracePeriodSeconds"))
    options.grace_period_seconds = IntAt(body, {"gracePeriodSeconds"});
  const Json& orphan = At(body, {"orphanDependents"});
  KUBE_ASSIGN_OR_RETURN(
      options.propagation,
      SettlePropagation(StringAt(body, {"propagationPolicy"}),
                        orphan.is_null() ? std::nullopt : std::optional<bool>(orphan == true)));
  options.uid_precondition = StringAt(body, {"preconditions", "uid"});
  options.resource_version_precondition = StringAt(body, {"preconditions", "resourceVersion"});
  std::vector<std::string> dry_run;
  for (const Json& each : At(body, {"dryRun"})) {
    if (each.is_string()) dry_run.push_back(each.get<std::string>());
  }
  KUBE_ASSIGN_OR_RETURN(options.dry_run, ParseDryRun("DeleteOptions", dry_run));
  return options;
}

Result<DeleteOptions> ParseDeleteOptions(const net::HttpRequest& request,
                                         const QueryParameters& query, const Schema& schema) {
  if (!request.body.empty()) {
    KUBE_ASSIGN_OR_RETURN(Json body, ParseBody(request, DeleteOptionsIn(schema), nullptr));
    return DeleteOptionsOf(std::move(body), schema);
  }
  DeleteOptions options;
  KUBE_ASSIGN_OR_RETURN(options.dry_run, ParseDryRun("DeleteOptions", query.All("dryRun")));
  KUBE_ASSIGN_OR_RETURN(options.grace_period_seconds, query.Integer("gracePeriodSeconds"));
  KUBE_ASSIGN_OR_RETURN(options.propagation,
                        SettlePropagation(query.Get("propagationPolicy"),
                                          query.Has("orphanDependents")
                                              ? std::optional<bool>(query.Flag("orphanDependents"))
                                              : std::nullopt));
  return options;
}

}  // namespace pintle::server::kube
