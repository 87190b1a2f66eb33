// StatusError: a refusal as Kubernetes words it; Result<T>: a value or a refusal.
//
// Purpose: clients decide by reason and code, people read the message, tests compare the text: all
// of them are Kubernetes' own. Threads: any; plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "base/check.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

struct StatusError {
  int code = 500;
  std::string reason;
  std::string message;
  Json details;                   // null: left out
  int retry_after_seconds = 0;    // > 0: also the Retry-After header
  std::string continue_token;     // 410 of a paged list: where to go on
  bool lease_gone = false;        // the write's lease is not known (any more): another may do
  bool unreadable_guard = false;  // see UnreadableGuard
  std::string cause{};            // of a 401: for the log and a TokenReview, never for the client
  bool lacks_key = false;         // a KMS plugin owes it, or the value is damaged: no verdict
  bool awaits_key = false;        // and is being asked for it; nothing was written

  Json ToJson() const;
};

StatusError BadRequest(std::string message);                                                  // 400
StatusError Unauthorized(std::string cause);                                                  // 401
StatusError NotFound(const Resource& resource, std::string_view name);                        // 404
StatusError UnknownResource();                                                                // 404
StatusError MethodNotAllowed();                                                               // 405
StatusError NotAcceptable(std::string message);                                               // 406
StatusError AlreadyExists(const Resource& resource, std::string_view name);                   // 409
StatusError Conflict(const Resource& resource, std::string_view name, std::string_view why);  // 409
StatusError ModifiedConflict(const Resource& resource, std::string_view name);                // 409
StatusError Expired(std::string message);                                                     // 410
StatusError TooLargeBody(size_t most_bytes);                                                  // 413
StatusError UnsupportedMediaType(std::string message);                                        // 415
StatusError Forbidden(const Resource& resource, std::string_view name,
                      std::string_view why);  // 403
StatusError Invalid(const Resource& resource, std::string_view name, const FieldErrors& errors);
// For kinds that are no row: "CreateOptions.meta.k8s.io", "Scale.autoscaling".
StatusError InvalidKind(std::string_view group, std::string_view kind, std::string_view name,
                        const FieldErrors& errors);   // 422
StatusError TooManyRequests(std::string message);     // 429, with Retry-After
StatusError Overloaded();                             // the same, in upstream's words
StatusError InternalError(std::string message);       // 500
StatusError ServiceUnavailable(std::string message);  // 503
// A webhook, policy, quota or limit range cannot be read, so a write that it may cover is rejected.
StatusError UnreadableGuard(std::string_view what, std::string_view why);  // 500
// In place of a denial that a missing KMS key may have caused.
StatusError KeysUnavailable();  // 503
// A resourceVersion that this cluster has not reached: reflectors know the cause and relist.
StatusError TooLargeResourceVersion(int64_t asked, int64_t current);  // 504

// The `status: Success` object that deletes and bindings answer. `code` 0 leaves it out.
Json SuccessStatus(Json details, int code);
// {name, group, kind: <resource>, uid} without what is empty.
Json DetailsOf(const Resource& resource, std::string_view name, std::string_view uid = {});

// The error of a Result, or none. Its functions are out of line and cold: inlined, moving and
// destroying a StatusError at every early return is much of a handler's code.
class ErrorBox {
 public:
  ErrorBox() = default;
  [[gnu::cold]] explicit ErrorBox(StatusError&& error);
  [[gnu::cold]] explicit ErrorBox(const StatusError& error);
  ErrorBox(const ErrorBox& other) : error_(other.error_ == nullptr ? nullptr : other.Copy()) {}
  ErrorBox(ErrorBox&& other) noexcept : error_(std::exchange(other.error_, nullptr)) {}
  ErrorBox& operator=(ErrorBox other) noexcept {
    std::swap(error_, other.error_);
    return *this;
  }
  ~ErrorBox() {
    if (error_ != nullptr) Delete();
  }

  [[gnu::cold]] StatusError& Get() const;

 private:
  [[gnu::cold]] StatusError* Copy() const;
  [[gnu::cold]] void Delete();

  StatusError* error_ = nullptr;
};

template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}              // NOLINT: implicit by intent
  Result(StatusError&& error) : error_(std::move(error)) {}  // NOLINT
  Result(const StatusError& error) : error_(error) {}        // NOLINT

  bool ok() const { return value_.has_value(); }
  T& operator*() & { return Get(); }
  const T& operator*() const& { return const_cast<Result*>(this)->Get(); }
  T&& operator*() && { return std::move(Get()); }
  T* operator->() { return &Get(); }
  const T* operator->() const { return &const_cast<Result*>(this)->Get(); }
  const StatusError& error() const& { return error_.Get(); }
  StatusError&& error() && { return std::move(error_.Get()); }

 private:
  T& Get() {
    PINTLE_CHECK(ok(), "value() called on a failed Result");
    return *value_;
  }

  std::optional<T> value_;
  ErrorBox error_;
};

struct Done {};  // Result<Done>: nothing but success

}  // namespace pintle::model

#define KUBE_CONCAT_INNER(a, b) a##b
#define KUBE_CONCAT(a, b) KUBE_CONCAT_INNER(a, b)
#define KUBE_ASSIGN_OR_RETURN(declaration, expression)         \
  auto KUBE_CONCAT(kube_or_, __LINE__) = (expression);         \
  if (!KUBE_CONCAT(kube_or_, __LINE__).ok())                   \
    return std::move(KUBE_CONCAT(kube_or_, __LINE__)).error(); \
  declaration = *std::move(KUBE_CONCAT(kube_or_, __LINE__))
#define KUBE_RETURN_IF_ERROR(expression)                                                           \
  do {                                                                                             \
    if (auto kube_result = (expression); !kube_result.ok()) return std::move(kube_result).error(); \
  } while (false)
