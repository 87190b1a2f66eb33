// SelectorValues: everything that a selector can ask about one object, packed into one string.
// Immutable; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "kv/types.h"
#include "object/model/document/json_projection.h"
#include "object/model/document/selectors.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// Labels and fields are matched alike: a field is a label whose key no label selector can spell.
using Requirements = std::span<const LabelSelector::Requirement>;
std::string FieldKey(const Resource& resource, std::string_view path);
bool IsFieldKey(std::string_view key);

class SelectorValues {
 public:
  SelectorValues() = default;
  explicit SelectorValues(std::string_view packed) : packed_(packed) {}

  void Add(std::string_view key, std::string_view value);

  std::optional<std::string_view> Find(std::string_view key) const;
  // Some did not fit. A key that Find lacks may then have any value, and satisfies any requirement.
  bool is_partial() const { return is_partial_; }
  bool Satisfy(Requirements requirements) const;
  void ForEach(absl::FunctionRef<void(std::string_view key, std::string_view value)> visit) const;
  size_t bytes() const { return packed_.size(); }
  std::string_view packed() const { return packed_; }

  bool operator==(const SelectorValues& other) const {
    return packed_ == other.packed_ && is_partial_ == other.is_partial_;
  }

 private:
  friend class ValuesReader;

  std::string packed_;
  bool is_partial_ = false;
  uint64_t source_hash_ = 0;  // of the text that they were read from; 0: of a whole object
};

// Null stands for an opaque object: it cannot be decoded, has not been converted yet, or is beyond
// the budget. Whether it matches is decided from the store each time.
using ValuesPtr = std::shared_ptr<const SelectorValues>;

// Reads them from the stored objects of one resource.
class ValuesReader {
 public:
  static constexpr size_t kMaxBytes = 4096;  // of one object's values

  // `resource` outlives this.
  explicit ValuesReader(const Resource& resource);

  // `before`: of the previous version, or null. It is the result if the text that selectors read
  // has not changed.
  ValuesPtr Read(const kv::KeyValueView& pair, const ValuesPtr& before = nullptr) const;
  // Never partial.
  Result<SelectorValues> ReadAll(const kv::KeyValueView& served) const;
  const JsonProjection& projection() const { return projection_; }  // all that it reads

 private:
  SelectorValues Collect(const Json& object, size_t max_bytes) const;

  const Resource& resource_;
  JsonProjection projection_;
  std::vector<std::string> field_keys_;  // of resource_.field_labels
};

}  // namespace pintle::server::kube
