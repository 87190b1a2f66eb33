#include "object/model/kinds/field_error.h"

#include <utility>

#include "object/model/document/json_write.h"

namespace pintle::model {
namespace {

void AddFieldError(FieldErrors& errors, FieldError::Type type, std::string field,
                   std::string message) {
  errors.Add({type, std::move(field), std::move(message)});
}

// A value may be a whole list, once for each of its elements: none is printed for an omitted error.
std::string Shown(const FieldErrors& errors, const Json& value) {
  return errors.full() ? std::string() : Dump(value);
}

}  // namespace

void AddRequired(FieldErrors& errors, std::string field, std::string_view detail) {
  std::string message = "Required value";
  if (!detail.empty()) message.append(": ").append(detail);
  AddFieldError(errors, FieldError::Type::kRequired, std::move(field), std::move(message));
}

void AddInvalid(FieldErrors& errors, std::string field, const Json& value,
                std::string_view detail) {
  AddInvalidText(errors, std::move(field), Shown(errors, value), detail);
}

void AddInvalidText(FieldErrors& errors, std::string field, std::string_view value,
                    std::string_view detail) {
  std::string message = "Invalid value: " + std::string(value);
  if (!detail.empty()) message.append(": ").append(detail);
  AddFieldError(errors, FieldError::Type::kInvalid, std::move(field), std::move(message));
}

void AddNotSupported(FieldErrors& errors, std::string field, const Json& value,
                     std::initializer_list<std::string_view> supported) {
  AddNotSupported(errors, std::move(field), value,
                  std::vector<std::string>(supported.begin(), supported.end()));
}

void AddNotSupported(FieldErrors& errors, std::string field, const Json& value,
                     const std::vector<std::string>& supported) {
  std::string message = "Unsupported value: " + Shown(errors, value);
  const char* separator = ": supported values: ";
  for (std::string_view one : supported) {
    message.append(separator).append("\"").append(one).append("\"");
    separator = ", ";
  }
  AddFieldError(errors, FieldError::Type::kNotSupported, std::move(field), std::move(message));
}

void AddDuplicate(FieldErrors& errors, std::string field, const Json& value) {
  AddFieldError(errors, FieldError::Type::kDuplicate, std::move(field),
                "Duplicate value: " + Shown(errors, value));
}

void AddForbidden(FieldErrors& errors, std::string field, std::string_view detail) {
  AddFieldError(errors, FieldError::Type::kForbidden, std::move(field),
                "Forbidden: " + std::string(detail));
}

void AddNotFound(FieldErrors& errors, std::string field, const Json& value) {
  AddFieldError(errors, FieldError::Type::kNotFound, std::move(field),
                "Not found: " + Shown(errors, value));
}

void AddTooLong(FieldErrors& errors, std::string field, int max_bytes) {
  AddFieldError(errors, FieldError::Type::kTooLong, std::move(field),
                "Too long: may not be more than " + std::to_string(max_bytes) +
                    (max_bytes == 1 ? " byte" : " bytes"));
}

void AddTooMany(FieldErrors& errors, std::string field, size_t items, size_t most) {
  AddFieldError(errors, FieldError::Type::kTooMany, std::move(field),
                "Too many: " + std::to_string(items) + ": must have at most " +
                    std::to_string(most) + (most == 1 ? " item" : " items"));
}

std::string Indexed(std::string_view field, size_t index) {
  return std::string(field) + "[" + std::to_string(index) + "]";
}

std::string Keyed(std::string_view field, std::string_view key) {
  return std::string(field) + "[" + std::string(key) + "]";
}

}  // namespace pintle::model
