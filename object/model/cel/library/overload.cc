#include "object/model/cel/library/overload.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

class SignatureReader {
 public:
  SignatureReader(Overload& overload, std::string_view type_for_t)
      : overload_(overload), rest_(overload.signature), type_for_t_(type_for_t) {}

  void Read() {
    overload_.is_method = !Take("(");
    if (overload_.is_method) overload_.parameters.push_back(ReadType());
    Take(".(");
    while (!Take(") ")) {
      overload_.parameters.push_back(ReadType());
      Take(", ");
    }
    overload_.result = ReadType();
    PINTLE_CHECK(rest_.empty(), "a signature ends with its result");
  }

 private:
  bool Take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  TypePtr ReadType() {
    std::string_view name = rest_.substr(0, rest_.find_first_of("<>,() "));
    if (name.ends_with('.')) name.remove_suffix(1);
    PINTLE_CHECK(!name.empty() && Take(name), "a signature names a type here");
    if (!Take("<")) return Named(name == "T" ? type_for_t_ : name);
    TypePtr first = ReadType();
    TypePtr type = Take(", ")       ? MapOf(first, ReadType())
                   : name == "list" ? ListOf(first)
                                    : OptionalOf(first);
    Take(">");
    return type;
  }

  TypePtr Named(std::string_view name) {
    if (name == "A" || name == "B") {
      const size_t index = name == "A" ? 0 : 1;
      overload_.type_variables = std::max(overload_.type_variables, index + 1);
      return std::make_shared<const Type>(Type{.kind = Kind::kVariable, .variable = index});
    }
    if (Contains(name, ".")) return OpaqueNamed(name);
    for (Kind kind = Kind::kNull;; kind = static_cast<Kind>(static_cast<int>(kind) + 1)) {
      PINTLE_CHECK(kind != Kind::kError, "a signature names a known type");
      if (ToString(*TypeOf(kind)) == name) return TypeOf(kind);
    }
  }

  Overload& overload_;
  std::string_view rest_;
  const std::string_view type_for_t_;
};

using OverloadsByName = std::map<std::string_view, std::vector<Overload>>;

OverloadsByName ReadLibraries() {
  OverloadsByName all;
  for (Library (*library)() :
       {AuthorizerLibrary, ConversionLibrary, ListLibrary, NamedFormatLibrary, NetworkLibrary,
        OperatorLibrary, OptionalLibrary, QuantityLibrary, RegexLibrary, SemverLibrary,
        StringLibrary, TimeLibrary, UrlLibrary}) {
    for (const Declaration& declaration : library()) {
      for (const std::string_view type : Split(declaration.types, ' '))
        SignatureReader(all[declaration.name].emplace_back(Overload{declaration}), type).Read();
    }
  }
  return all;
}

// A list is judged by its first element.
bool Fits(const Value& value, const Type& type) {
  if (type.kind == Kind::kDyn || type.kind == Kind::kVariable) return true;
  if (type.kind == Kind::kMap) return value.has_entries();
  if (value.kind() != type.kind) return false;
  if (type.kind == Kind::kOpaque) return value.type_name() == type.name;
  return type.kind != Kind::kList || value.size() == 0 || type.element().kind == Kind::kVariable ||
         Fits(value.At(0), type.element());
}

}  // namespace

std::string_view Call::Scan(size_t index) const {
  budget.Scan(arguments[index].text().size());
  return arguments[index].text();
}

Value Call::NewString(std::string text) const {
  budget.Allocate(text.size() + 2 * sizeof(Value));
  return Value::String(std::move(text));
}

Value Call::NewList(Value::List items) const {
  budget.Allocate(sizeof(Value) * (items.size() + 1));
  return Value::OfList(std::move(items));
}

uint64_t SaturatingAdd(uint64_t a, uint64_t b) { return a + b < a ? Size().max : a + b; }

uint64_t SaturatingMultiply(uint64_t a, uint64_t b) {
  return b != 0 && a > Size().max / b ? Size().max : a * b;
}

uint64_t ScanCost(uint64_t characters) { return characters / 10 + (characters % 10 != 0 ? 1 : 0); }

Estimate ScansFirst(Extents arguments) { return {ScanCost(arguments[0].size.max)}; }

Estimate RewritesFirst(Extents arguments) {
  return {ScansFirst(arguments).cost, arguments[0].size};
}

bool Overload::Accepts(std::span<const Value> arguments) const {
  if (name.starts_with("_[")) return true;  // a list's index may be any whole number
  return std::ranges::equal(arguments, parameters, [](const Value& value, const TypePtr& type) {
    return Fits(value, *type);
  });
}

uint64_t Overload::ActualCost(std::span<const Value> arguments) const {
  if (cost == nullptr) return 1;
  absl::InlinedVector<Extent, 3> extents;
  for (const Value& value : arguments) {
    uint64_t size = value.is_text() ? value.text().size() : 1;
    if (value.is(Kind::kList) || value.has_entries()) size = value.size();
    // Upstream counts nothing for a short string in a list.
    const bool has_text = value.is(Kind::kList) && size > 0 && value.At(0).is_text();
    extents.push_back({.size = {size, size}, .item_cost = has_text ? 0U : 1U});
  }
  return cost(extents).cost;
}

std::span<const Overload> FindOverloads(std::string_view function) {
  static const OverloadsByName& all = *new OverloadsByName(ReadLibraries());
  const auto found = all.find(function);
  if (found == all.end()) return {};
  return found->second;
}

}  // namespace pintle::model::cel
