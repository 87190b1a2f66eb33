// FieldErrors: the validation errors of one object. A few bytes of a request can cause an error of
// any size, so only the first ones are kept and the rest are counted. A plain value.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

namespace pintle::model {

// One problem with one field, worded as Kubernetes words it.
struct FieldError {
  enum class Type {
    kRequired,
    kInvalid,
    kNotSupported,
    kDuplicate,
    kForbidden,
    kNotFound,
    kTooLong,
    kTooMany,
    kTypeInvalid
  };
  Type type = Type::kInvalid;
  std::string field;    // "spec.replicas"
  std::string message;  // whole text behind "field: ", for example `Invalid value: -1: must be
                        // greater than or equal to 0`
};

class FieldErrors {
 public:
  static constexpr size_t kMaxKept = 1000;
  static constexpr size_t kMaxKeptBytes = size_t{1} << 20;  // the last kept error may cross it

  using const_iterator = std::vector<FieldError>::const_iterator;

  FieldErrors() = default;
  FieldErrors(std::initializer_list<FieldError> errors) {
    for (const FieldError& error : errors) Add(error);
  }

  void Add(FieldError error) {
    ++size_;
    if (full()) return;
    kept_bytes_ += error.field.size() + error.message.size();
    kept_.push_back(std::move(error));
  }
  void Append(const FieldErrors& other) {
    for (const FieldError& error : other) Add(error);
    size_ += other.omitted();
  }

  // Includes omitted errors, so that a check can tell whether it has added one.
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool full() const { return kept_.size() == kMaxKept || kept_bytes_ >= kMaxKeptBytes; }
  size_t omitted() const { return size_ - kept_.size(); }

  // The kept errors.
  const_iterator begin() const { return kept_.begin(); }
  const_iterator end() const { return kept_.end(); }
  const FieldError& front() const { return kept_.front(); }

 private:
  std::vector<FieldError> kept_;
  size_t kept_bytes_ = 0;
  size_t size_ = 0;
};

}  // namespace pintle::model
