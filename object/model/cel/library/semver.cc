// Kubernetes' library for semantic versions. Source: semver.org, 2.0.0.
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <compare>
#include <string>
#include <tuple>
#include <vector>

#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

struct Semver {
  static constexpr std::string_view kTypeName = "kubernetes.Semver";
  std::array<uint64_t, 3> numbers{};
  // Each identifier sorts as it should: numbers before words, and by their length first.
  std::vector<std::tuple<bool, size_t, std::string>> prerelease{};
  bool operator==(const Semver&) const = default;
};

// Without "v" and leading zeros, and with all three numbers.
std::string NormalizeVersion(std::string text) {
  static const re2::RE2& loose =
      *new re2::RE2("v?0*(\\d+)(?:\\.0*(\\d+)(?:\\.0*(\\d+(?:[-+].*)?))?)?");
  std::string major, minor, rest;
  if (!re2::RE2::FullMatch(text, loose, &major, &minor, &rest)) return text;
  return StrCat(major, ".", minor.empty() ? "0" : minor, ".", rest.empty() ? "0" : rest);
}

Value ParseSemver(const Call& call) {
  static const re2::RE2& strict = *new re2::RE2(
      "(0|[1-9]\\d*)\\.(0|[1-9]\\d*)\\.(0|[1-9]\\d*)(?:-([-.[:alnum:]]+))?(?:\\+[-[:alnum:]]+(?:\\."
      "[-[:alnum:]]+)*)?");
  if (!call.budget.Allocate(call[0].text().size() * sizeof(Value))) return {};
  std::string text(call[0].text()), prerelease;
  if (call.size() == 2 && call[1].is_true()) text = NormalizeVersion(std::move(text));
  Semver version;
  auto& [major, minor, patch] = version.numbers;
  if (!re2::RE2::FullMatch(text, strict, &major, &minor, &patch, &prerelease))
    return Value::Error("No Major.Minor.Patch elements found");
  if (prerelease.empty()) return Value::Opaque(std::move(version));
  for (const std::string_view part : Split(prerelease, '.')) {
    const bool is_word = part.find_first_not_of("0123456789") != std::string_view::npos;
    if (part.empty()) return Value::Error("Prerelease is empty");
    if (!is_word && part.size() > 1 && part[0] == '0')
      return Value::Error("Numeric PreRelease version must not contain leading zeroes");
    version.prerelease.emplace_back(is_word, is_word ? 0 : part.size(), part);
  }
  return Value::Opaque(std::move(version));
}

Value IsSemver(const Call& call) { return Value::Bool(!ParseSemver(call).is_error()); }

int OrderOfVersions(const Call& call) {
  const auto &left = call[0].opaque<Semver>(), &right = call[1].opaque<Semver>();
  call.budget.Step(left.prerelease.size());
  const bool left_is_release = left.prerelease.empty(), right_is_release = right.prerelease.empty();
  const auto order = std::tie(left.numbers, left_is_release, left.prerelease) <=>
                     std::tie(right.numbers, right_is_release, right.prerelease);
  return order == 0 ? 0 : order < 0 ? -1 : 1;
}

template <size_t Index>
Value VersionNumber(const Call& call) {
  return Value::Int(static_cast<int64_t>(call[0].opaque<Semver>().numbers[Index]));
}

}  // namespace

Library SemverLibrary() {
  return {{"semver", "(string) kubernetes.Semver", ParseSemver, ScansFirst},
          {"semver", "(string, bool) kubernetes.Semver", ParseSemver, ScansFirst},
          {"isSemver", "(string) bool", IsSemver, ScansFirst},
          {"isSemver", "(string, bool) bool", IsSemver, ScansFirst},
          {"major", "kubernetes.Semver.() int", VersionNumber<0>},
          {"minor", "kubernetes.Semver.() int", VersionNumber<1>},
          {"patch", "kubernetes.Semver.() int", VersionNumber<2>},
          {"compareTo", "kubernetes.Semver.(kubernetes.Semver) int",
           [](const Call& call) { return Value::Int(OrderOfVersions(call)); }},
          {"isLessThan", "kubernetes.Semver.(kubernetes.Semver) bool",
           [](const Call& call) { return Value::Bool(OrderOfVersions(call) < 0); }},
          {"isGreaterThan", "kubernetes.Semver.(kubernetes.Semver) bool",
           [](const Call& call) { return Value::Bool(OrderOfVersions(call) > 0); }}};
}

}  // namespace pintle::model::cel
