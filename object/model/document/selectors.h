// Label and field selectors: Kubernetes' grammar, its meaning and its error texts (apimachinery's
// labels/selector.go and fields/selector.go). Immutable values; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/document/field_label.h"
#include "object/model/document/json.h"

namespace pintle::model {

class LabelSelector {
 public:
  // InvalidArgument: `unable to parse requirement: found '=', expected: identifier` and its kin.
  static absl::StatusOr<LabelSelector> Parse(std::string_view text);

  bool empty() const { return requirements_.empty(); }
  // `labels`: metadata.labels, or null.
  bool Matches(const Json& labels) const;

  enum class Operator { kIn, kNotIn, kExists, kDoesNotExist, kGreater, kLess };
  struct Requirement {
    std::string key;
    Operator op = Operator::kExists;
    std::set<std::string, std::less<>> values;
    int64_t number = 0;  // kGreater, kLess

    // nullopt: the object has no such label.
    bool IsSatisfiedBy(std::optional<std::string_view> value) const;
  };
  const std::vector<Requirement>& requirements() const { return requirements_; }

 private:
  std::vector<Requirement> requirements_;
};

class FieldSelector {
 public:
  // InvalidArgument for a path that is not in `labels`, which must outlive the selector.
  static absl::StatusOr<FieldSelector> Parse(std::span<const FieldLabel> labels,
                                             std::string_view text);

  bool empty() const { return terms_.empty(); }
  bool Matches(const Json& object) const;
  // The value that every match has at that path; empty: the selector says none.
  std::string RequiredValue(std::string_view path) const;
  // Takes out the name that every match must have, for whoever looks at that object alone; empty:
  // the selector says none.
  std::string TakeName();

  struct Term {
    std::string path;
    std::string value;
    bool equal = true;
    const FieldLabel* label = nullptr;  // null: metadata.name or metadata.namespace
  };
  // Of any resource: the paths are not checked, and no term has a label.
  static absl::StatusOr<std::vector<Term>> ParseTerms(std::string_view text);
  const std::vector<Term>& terms() const { return terms_; }

 private:
  std::vector<Term> terms_;
};

// Both together, as a list or a watch has them.
struct Selection {
  LabelSelector labels;
  FieldSelector fields;

  bool empty() const { return labels.empty() && fields.empty(); }
  bool Matches(const Json& object) const;
};

}  // namespace pintle::model
