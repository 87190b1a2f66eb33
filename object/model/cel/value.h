// Value: what an expression evaluates to. An error is a value too, since && and || may ignore it.
//
// Cheap to copy. One that was made from JSON points into the document and its schema, which must
// outlive it. Immutable; any thread.
#pragma once

#include <bit>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "object/model/cel/type.h"
#include "object/model/document/json.h"

namespace pintle::model::cel {

class Value;

// An object whose fields are computed when they are read.
class LazyFields {
 public:
  virtual ~LazyFields() = default;
  virtual std::optional<Value> Find(std::string_view name) = 0;
};

class Value {
 public:
  using List = std::vector<Value>;
  using Entries = std::vector<std::pair<Value, Value>>;
  static constexpr int kMaxDepth = 200;  // a deeper one becomes an error

  Value() = default;  // null
  static Value Bool(bool value) { return {Kind::kBool, value ? 1 : 0}; }
  static Value Int(int64_t value) { return {Kind::kInt, value}; }
  static Value Uint(uint64_t value) { return {Kind::kUint, static_cast<int64_t>(value)}; }
  static Value Double(double value) { return {Kind::kDouble, std::bit_cast<int64_t>(value)}; }
  static Value Duration(int64_t nanos) { return {Kind::kDuration, nanos}; }
  static Value Timestamp(absl::Time time);  // an error outside the years 1 to 9999
  static Value String(std::string text) { return Owning(Kind::kString, std::move(text)); }
  static Value Bytes(std::string bytes) { return Owning(Kind::kBytes, std::move(bytes)); }
  static Value Error(std::string message) { return Owning(Kind::kError, std::move(message)); }
  static Value NoSuchOverload() { return Borrowing(Kind::kError, "no such overload"); }
  // A string, bytes, an error or a type's name, where `text` outlives the value.
  static Value Borrowing(Kind kind, std::string_view text);
  // `schema`: of a list that is a set or has keys.
  static Value OfList(List items, const Type* schema = nullptr);
  // `entries`: sorted, with unique keys (MakeMap in comparison.h).
  static Value OfSortedEntries(Entries entries);
  static Value Some(Value value);
  static Value None() { return {Kind::kOptional, 0}; }
  static Value OfLazyFields(LazyFields& fields);
  // `schema` null: by its JSON type. An error if the two disagree. (json_values.cc)
  static Value OfJson(const Json& json, const Type* schema);
  // T has operator== and a static kTypeName.
  template <typename T>
  static Value Opaque(T content) {
    Value value(Kind::kOpaque, 0);
    value.owner_ = std::shared_ptr<const Box>(std::make_shared<const BoxOf<T>>(std::move(content)));
    return value;
  }

  Kind kind() const { return kind_; }
  bool is(Kind kind) const { return kind_ == kind; }
  bool is_error() const { return is(Kind::kError); }
  bool is_true() const { return is(Kind::kBool) && number_ != 0; }
  bool is_number() const { return is(Kind::kInt) || is(Kind::kUint) || is(Kind::kDouble); }
  bool is_text() const { return is(Kind::kString) || is(Kind::kBytes); }
  bool has_entries() const { return is(Kind::kMap) || is(Kind::kObject); }
  std::string_view type_name() const;

  int64_t integer() const { return number_; }  // also of a bool and of a duration
  uint64_t unsigned_integer() const { return static_cast<uint64_t>(number_); }
  double real() const { return std::bit_cast<double>(number_); }
  absl::Time time() const;
  std::string_view text() const;
  Value Substring(std::string_view part_of_text) const;
  const Value* optional() const { return static_cast<const Value*>(owner_.get()); }
  template <typename T>
  const T& opaque() const {
    return static_cast<const BoxOf<T>&>(box()).content;
  }
  bool OpaqueEquals(const Value& other) const;

  // Lists, maps and objects.
  size_t size() const;
  Value At(size_t index) const;
  std::optional<Value> Find(const Value& key) const;
  // Until `visit` returns false. The keys of a list are its indexes.
  void ForEach(absl::FunctionRef<bool(const Value& key, const Value& value)> visit) const;
  const Type* schema() const { return schema_; }
  // Of a built map that was written as Name{...}.
  void set_schema(const Type* type) { schema_ = type; }
  // The document that it reads; null if it was built.
  const Json* json() const;

 private:
  enum class Source : uint8_t { kBuilt, kJson, kLazy };

  struct Box {
    virtual ~Box() = default;
    virtual std::string_view type_name() const = 0;
    virtual bool Equals(const Box& same_type) const = 0;
  };
  template <typename T>
  struct BoxOf final : Box {
    explicit BoxOf(T value) : content(std::move(value)) {}
    std::string_view type_name() const override { return T::kTypeName; }
    bool Equals(const Box& same_type) const override {
      return content == static_cast<const BoxOf&>(same_type).content;
    }
    T content;
  };

  Value(Kind kind, int64_t number) : kind_(kind), number_(number) {}
  static Value Owning(Kind kind, std::string text);
  static Value Containing(Kind kind, int inner_depth, std::shared_ptr<const void> content);
  const Box& box() const { return *static_cast<const Box*>(owner_.get()); }
  const List& items() const { return *static_cast<const List*>(owner_.get()); }
  const Entries& entries() const { return *static_cast<const Entries*>(owner_.get()); }
  std::optional<Value> FindInJson(const Value& key) const;
  void ForEachInJson(absl::FunctionRef<bool(const Value&, const Value&)> visit) const;

  Kind kind_ = Kind::kNull;
  Source source_ = Source::kBuilt;
  uint8_t depth_ = 0;
  uint32_t nanos_ = 0;             // of a timestamp
  int64_t number_ = 0;             // also a timestamp's seconds and a text's length
  const void* pointer_ = nullptr;  // characters, JSON or LazyFields
  const Type* schema_ = nullptr;
  std::shared_ptr<const void> owner_;
};

}  // namespace pintle::model::cel
