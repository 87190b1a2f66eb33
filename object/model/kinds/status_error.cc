#include "object/model/kinds/status_error.h"

#include "object/text.h"

namespace pintle::model {
namespace {

std::string_view CauseReason(FieldError::Type type) {
  switch (type) {
    case FieldError::Type::kRequired:
      return "FieldValueRequired";
    case FieldError::Type::kInvalid:
      return "FieldValueInvalid";
    case FieldError::Type::kNotSupported:
      return "FieldValueNotSupported";
    case FieldError::Type::kDuplicate:
      return "FieldValueDuplicate";
    case FieldError::Type::kForbidden:
      return "FieldValueForbidden";
    case FieldError::Type::kNotFound:
      return "FieldValueNotFound";
    case FieldError::Type::kTooLong:
      return "FieldValueTooLong";
    case FieldError::Type::kTypeInvalid:
      return "FieldValueTypeInvalid";
    case FieldError::Type::kTooMany:
      return "FieldValueTooMany";
  }
  return "FieldValueInvalid";
}

}  // namespace

// NOLINTBEGIN(cppcoreguidelines-owning-memory): this class is the owner
ErrorBox::ErrorBox(StatusError&& error) : error_(new StatusError(std::move(error))) {}
ErrorBox::ErrorBox(const StatusError& error) : error_(new StatusError(error)) {}
StatusError* ErrorBox::Copy() const { return new StatusError(*error_); }
void ErrorBox::Delete() { delete error_; }
// NOLINTEND(cppcoreguidelines-owning-memory)

StatusError& ErrorBox::Get() const {
  PINTLE_CHECK(error_ != nullptr, "error() called on a Result that has none");
  return *error_;
}

Json StatusError::ToJson() const {
  Json metadata = Json::object();
  if (!continue_token.empty()) metadata["continue"] = continue_token;
  Json status = {{"kind", "Status"},    {"apiVersion", "v1"}, {"metadata", std::move(metadata)},
                 {"status", "Failure"}, {"message", message}, {"code", code}};
  if (!reason.empty()) status["reason"] = reason;
  if (!details.is_null()) status["details"] = details;
  if (retry_after_seconds > 0) status["details"]["retryAfterSeconds"] = retry_after_seconds;
  return status;
}

Json DetailsOf(const Resource& resource, std::string_view name, std::string_view uid) {
  Json details = Json::object();
  if (!name.empty()) details["name"] = name;
  if (!resource.group.empty()) details["group"] = resource.group;
  details["kind"] = resource.plural;
  if (!uid.empty()) details["uid"] = uid;
  return details;
}

Json SuccessStatus(Json details, int code) {
  Json status = {{"kind", "Status"},
                 {"apiVersion", "v1"},
                 {"metadata", Json::object()},
                 {"status", "Success"}};
  if (!details.is_null()) status["details"] = std::move(details);
  if (code != 0) status["code"] = code;
  return status;
}

StatusError BadRequest(std::string message) { return {400, "BadRequest", std::move(message)}; }

StatusError Unauthorized(std::string cause) {
  StatusError error{401, "Unauthorized", "Unauthorized"};
  error.cause = std::move(cause);
  return error;
}

StatusError NotFound(const Resource& resource, std::string_view name) {
  StatusError error{404, "NotFound", StrCat(resource.qualified(), " ", Quoted(name), " not found")};
  error.details = DetailsOf(resource, name);
  return error;
}

StatusError UnknownResource() {
  StatusError error{404, "NotFound", "the server could not find the requested resource"};
  error.details = Json::object();
  return error;
}

StatusError MethodNotAllowed() {
  StatusError error{405, "MethodNotAllowed",
                    "the server does not allow this method on the requested resource"};
  error.details = Json::object();
  return error;
}

StatusError NotAcceptable(std::string message) {
  return {406, "NotAcceptable", std::move(message)};
}

StatusError AlreadyExists(const Resource& resource, std::string_view name) {
  StatusError error{409, "AlreadyExists",
                    StrCat(resource.qualified(), " ", Quoted(name), " already exists")};
  error.details = DetailsOf(resource, name);
  return error;
}

StatusError Conflict(const Resource& resource, std::string_view name, std::string_view why) {
  StatusError error{409, "Conflict",
                    StrCat("Operation cannot be fulfilled on ", resource.qualified(), " ",
                           Quoted(name), ": ", why)};
  error.details = DetailsOf(resource, name);
  return error;
}

StatusError ModifiedConflict(const Resource& resource, std::string_view name) {
  return Conflict(resource, name,
                  "the object has been modified; please apply your changes to the latest version "
                  "and try again");
}

StatusError Expired(std::string message) { return {410, "Expired", std::move(message)}; }

StatusError TooLargeBody(size_t most_bytes) {
  return {413, "RequestEntityTooLarge", StrCat("Request entity too large: limit is ", most_bytes)};
}

StatusError UnsupportedMediaType(std::string message) {
  return {415, "UnsupportedMediaType", std::move(message)};
}

StatusError Forbidden(const Resource& resource, std::string_view name, std::string_view why) {
  StatusError error{403, "Forbidden",
                    StrCat(resource.qualified(), " ", Quoted(name), " is forbidden: ", why)};
  error.details = DetailsOf(resource, name);
  return error;
}

StatusError Invalid(const Resource& resource, std::string_view name, const FieldErrors& errors) {
  return InvalidKind(resource.group, resource.kind, name, errors);
}

StatusError InvalidKind(std::string_view group, std::string_view kind, std::string_view name,
                        const FieldErrors& errors) {
  std::string list;
  Json causes = Json::array();
  for (const FieldError& each : errors) {
    StrAppend(&list, list.empty() ? "" : ", ", each.field, ": ", each.message);
    causes.push_back(
        {{"reason", CauseReason(each.type)}, {"message", each.message}, {"field", each.field}});
  }
  if (errors.full()) list += ", further errors are omitted";
  if (errors.size() > 1) list = StrCat("[", list, "]");
  const std::string qualified = group.empty() ? std::string(kind) : StrCat(kind, ".", group);
  StatusError error{422, "Invalid", StrCat(qualified, " ", Quoted(name), " is invalid: ", list)};
  error.details = Json::object();
  if (!name.empty()) error.details["name"] = name;
  if (!group.empty()) error.details["group"] = group;
  error.details["kind"] = kind;
  if (!causes.empty()) error.details["causes"] = std::move(causes);
  return error;
}

StatusError TooManyRequests(std::string message) {
  StatusError error{429, "TooManyRequests", std::move(message)};
  error.retry_after_seconds = 1;
  return error;
}

StatusError Overloaded() { return TooManyRequests("Too many requests, please try again later."); }

StatusError InternalError(std::string message) {
  StatusError error{500, "InternalError", StrCat("Internal error occurred: ", message)};
  error.details["causes"] = Json::array({{{"message", message}}});
  return error;
}

StatusError ServiceUnavailable(std::string message) {
  return {.code = 503, .reason = "ServiceUnavailable", .message = std::move(message)};
}

StatusError KeysUnavailable() {
  StatusError error = ServiceUnavailable(
      "the KMS provider has not decrypted the roles, CRDs or rules of the cluster, or one of them "
      "is corrupt on this member");
  error.retry_after_seconds = 1;
  error.lacks_key = true;
  return error;
}

StatusError UnreadableGuard(std::string_view what, std::string_view why) {
  StatusError error =
      InternalError(StrCat("admission cannot read ", what, " (", why,
                           "): restore its encryption key, or replace or delete it"));
  error.unreadable_guard = true;
  return error;
}

StatusError TooLargeResourceVersion(int64_t asked, int64_t current) {
  StatusError error{504, "Timeout",
                    StrCat("Timeout: Too large resource version: ", asked, ", current: ", current)};
  error.details["causes"] = Json::array(
      {{{"reason", "ResourceVersionTooLarge"}, {"message", "Too large resource version"}}});
  error.retry_after_seconds = 1;
  return error;
}

}  // namespace pintle::model
