#include <algorithm>

#include "base/status_macros.h"
#include "object/model/document/json.h"
#include "object/model/document/path.h"
#include "object/model/document/selectors.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// At commas that no backslash stands before.
std::vector<std::string_view> SplitTerms(std::string_view text) {
  std::vector<std::string_view> terms;
  size_t begin = 0;
  bool escaped = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (escaped) {
      escaped = false;
    } else if (text[i] == '\\') {
      escaped = true;
    } else if (text[i] == ',') {
      terms.push_back(text.substr(begin, i - begin));
      begin = i + 1;
    }
  }
  terms.push_back(text.substr(begin));
  return terms;
}

struct TermParts {
  std::string_view left, op, right;
};

bool SplitTerm(std::string_view term, TermParts& split) {
  const size_t equals = term.find('=');
  if (equals == std::string_view::npos) return false;
  const bool is_negated = equals > 0 && term[equals - 1] == '!';
  const size_t begin = is_negated ? equals - 1 : equals;
  const size_t size = is_negated || term.substr(equals).starts_with("==") ? 2 : 1;
  split = {term.substr(0, begin), term.substr(begin, size), term.substr(begin + size)};
  return true;
}

absl::StatusOr<std::string> Unescape(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      if (text[i] == ',' || text[i] == '=')
        return absl::InvalidArgumentError(
            StrCat("invalid field selector: unescaped character in value: ", text.substr(i, 1)));
      out += text[i];
      continue;
    }
    ++i;
    if (i == text.size() || std::string_view("\\,=").find(text[i]) == std::string_view::npos)
      return absl::InvalidArgumentError(
          StrCat("invalid field selector: invalid escape sequence: ", text.substr(i - 1, 2)));
    out += text[i];
  }
  return out;
}

absl::Status UnknownPath(std::span<const FieldLabel> labels, std::string_view path) {
  if (!labels.empty())
    return absl::InvalidArgumentError(StrCat("field label not supported: ", path));
  return absl::InvalidArgumentError(
      StrCat(Quoted(path),
             " is not a known field selector: only \"metadata.name\", "
             "\"metadata.namespace\""));
}

}  // namespace

absl::StatusOr<std::vector<FieldSelector::Term>> FieldSelector::ParseTerms(std::string_view text) {
  std::vector<Term> terms;
  for (std::string_view piece : SplitTerms(text)) {
    if (piece.empty()) continue;
    TermParts split;
    if (!SplitTerm(piece, split))
      return absl::InvalidArgumentError(
          StrCat("invalid selector: '", text, "'; can't understand '", piece, "'"));
    PINTLE_ASSIGN_OR_RETURN(std::string value, Unescape(split.right));
    terms.push_back({std::string(split.left), std::move(value), split.op != "!=", nullptr});
  }
  return terms;
}

absl::StatusOr<FieldSelector> FieldSelector::Parse(std::span<const FieldLabel> labels,
                                                   std::string_view text) {
  FieldSelector selector;
  PINTLE_ASSIGN_OR_RETURN(selector.terms_, ParseTerms(text));
  for (Term& term : selector.terms_) {
    const bool known = term.path == "metadata.name" || term.path == "metadata.namespace";
    if (!known) {
      const auto label = std::find_if(labels.begin(), labels.end(), [&](const FieldLabel& each) {
        return each.path == term.path;
      });
      if (label == labels.end()) return UnknownPath(labels, term.path);
      term.label = &*label;
    }
  }
  return selector;
}

bool FieldSelector::Matches(const Json& object) const {
  return std::all_of(terms_.begin(), terms_.end(), [&](const Term& term) {
    const std::string value =
        term.label != nullptr
            ? term.label->value(object)
            : StringAt(object, {"metadata", std::string_view(term.path).substr(9)});
    return (value == term.value) == term.equal;
  });
}

std::string FieldSelector::RequiredValue(std::string_view path) const {
  for (const Term& term : terms_) {
    if (term.equal && term.path == path) return term.value;
  }
  return {};
}

std::string FieldSelector::TakeName() {
  for (size_t i = 0; i < terms_.size(); ++i) {
    if (!terms_[i].equal || terms_[i].value.empty() || terms_[i].path != "metadata.name") continue;
    std::string name = std::move(terms_[i].value);
    terms_.erase(terms_.begin() + static_cast<ptrdiff_t>(i));
    return name;
  }
  return {};
}

bool Selection::Matches(const Json& object) const {
  return (labels.empty() || labels.Matches(At(object, {"metadata", "labels"}))) &&
         (fields.empty() || fields.Matches(object));
}

}  // namespace pintle::model
