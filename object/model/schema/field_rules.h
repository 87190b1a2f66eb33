// FieldRules: what a line of a .schema file says about the values of its field. The rules are
// enforced by kinds/rule_walker.h.
//
// Attributes. A quoted text after a rule replaces the detail of its error.
//   nonempty          absent, "", 0 and an empty list or map are a "Required value"
//   oneof=A,B         the supported values, in the order that the error lists them
//   min=N max=N range=N..N
//   format=<name>     one of kinds/field_formats.cc
//   maxsize=N         bytes of a string, or items of a list
//   unique[=<field>]  the items of a list, or that field of its items
//   immutable         on update; not inside lists, maps or a field that is `mutable`
//   orempty           "" is exempt from oneof and format
//   always            an absent value is checked as a zero, as that of a required ('!') field is
//   unchecked         the rules of the field's type do not apply here
//   warn "text"       a field that is set gets the warning "path: text"
//   warn=<name>       a check of kinds/warnings.h, for the value or each item of a list
//   nowarn            the warnings of the field's type do not apply here
// oneof, min, max and format apply to each item of a list or value of a map.
//
// These only say what OpenAPI publishes (apidocs/schema_json.h), which is what upstream does:
//   enum[=A,B]        the values of oneof, or these, in which '_' stands for a space
//   required=yes|no   where that differs from '!'
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::model {

struct FieldRules {
  struct Bound {
    int64_t value = 0;
    std::string detail;
  };

  bool nonempty = false;
  std::string nonempty_detail;
  std::vector<std::string> one_of;
  std::optional<Bound> min, max;
  std::string format;
  std::optional<size_t> max_size;
  std::optional<std::string> unique_by;  // "": the whole item
  bool immutable = false;
  bool is_mutable = false;
  bool or_empty = false;
  bool always = false;
  bool unchecked = false;
  std::string warning, warning_check;
  bool no_warnings = false;

  bool is_enforced = false;  // false: it has only what follows
  bool is_enum = false;
  std::vector<std::string> enum_values;  // empty: those of one_of
  std::optional<bool> published_as_required;
};

// Adds the rule that `words` start with. Returns how many words it took: 0 if it is no rule.
absl::StatusOr<size_t> ParseFieldRule(std::span<const std::string> words, FieldRules& rules);

}  // namespace pintle::model
