#include "object/model/cel/library/regex.h"

#include <re2/re2.h>

#include <algorithm>

#include "object/model/cel/library/overload.h"
#include "object/model/cel/utf8.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr uint64_t kStepsPerCompiledInstruction = 20;

// Calls `visit` with each match, until it returns false. Null, or an error.
Value ForEachMatch(const Call& call, absl::FunctionRef<bool(std::string_view)> visit) {
  std::shared_ptr<const re2::RE2> compiled;
  if (call.pattern == nullptr) {
    CompileBudget size{.regex_instructions = 0};
    compiled = CompileRegex(call.Scan(1), size);
    call.budget.Step(static_cast<uint64_t>(-size.regex_instructions) *
                     kStepsPerCompiledInstruction);
    if (!compiled->ok()) return Value::Error(StrCat("error parsing regexp: ", compiled->error()));
  }
  const re2::RE2& pattern = compiled == nullptr ? *call.pattern : *compiled;
  const std::string_view text = call[0].text();
  // Without a DFA, each byte may visit every instruction.
  if (!call.budget.Scan(text.size() * static_cast<uint64_t>(pattern.ProgramSize()))) return {};
  re2::StringPiece match;
  size_t previous_end = std::string_view::npos;
  for (size_t at = 0;
       at <= text.size() && pattern.Match({text.data(), text.size()}, at, text.size(),
                                          re2::RE2::UNANCHORED, &match, 1);) {
    const auto start = static_cast<size_t>(match.data() - text.data());
    const bool repeats_end = match.empty() && start == previous_end;
    if (!repeats_end && !visit(text.substr(start, match.size()))) break;
    at = previous_end = start + match.size();
    if (match.empty()) at += std::max<size_t>(1, OffsetOfCodePoint(text.substr(at), 1));
    // A pattern such as "a*b|a" reads to the end for each match.
    if (!call.budget.Scan((text.size() - previous_end) / 16)) break;
  }
  return {};
}

Value FirstMatch(const Call& call) {
  Value first;
  Value error = ForEachMatch(call, [&](std::string_view match) {
    first = call[0].Substring(match);
    return false;
  });
  return error.is_error() ? error : first;
}

Value Matches(const Call& call) {
  Value first = FirstMatch(call);
  return first.is_error() ? first : Value::Bool(!first.is(Kind::kNull));
}

Value FindOne(const Call& call) {
  Value first = FirstMatch(call);
  return first.is(Kind::kNull) ? Value::String("") : first;
}

Value FindAll(const Call& call) {
  const uint64_t limit = call.size() == 3 ? call[2].unsigned_integer() : Size().max;
  Value::List matches;
  Value error = ForEachMatch(call, [&](std::string_view match) {
    if (matches.size() == limit) return false;
    matches.push_back(call[0].Substring(match));
    return call.budget.Allocate(sizeof(Value));
  });
  return error.is_error() ? error : Value::OfList(std::move(matches));
}

Estimate RunsPattern(Extents arguments) {
  const uint64_t length = arguments[0].size.max;
  const uint64_t pattern = SaturatingAdd(arguments[1].size.max, 3) / 4;
  return {SaturatingMultiply(ScanCost(SaturatingAdd(length, 1)), pattern), Size{0, length}};
}

}  // namespace

std::shared_ptr<const re2::RE2> CompileRegex(std::string_view pattern, CompileBudget& budget) {
  constexpr int64_t kSizeOfFailure = 500'000;  // it may have been given up at RE2's memory limit
  constexpr int64_t kOverhead = 50;
  std::shared_ptr<const re2::RE2>& compiled = budget.patterns[std::string(pattern)];
  if (compiled != nullptr) return compiled;
  compiled = std::make_shared<const re2::RE2>(std::string(pattern), re2::RE2::Quiet);
  const bool is_too_large = compiled->error_code() == re2::RE2::ErrorPatternTooLarge;
  budget.regex_instructions -= is_too_large ? kSizeOfFailure : compiled->ProgramSize() + kOverhead;
  return compiled;
}

Library RegexLibrary() {
  return {{"matches", "string.(string) bool", Matches,
           [](Extents arguments) { return Estimate{RunsPattern(arguments).cost}; }},
          {"matches", "(string, string) bool", Matches},
          {"find", "string.(string) string", FindOne, RunsPattern},
          {"findAll", "string.(string) list<string>", FindAll, RunsPattern},
          {"findAll", "string.(string, int) list<string>", FindAll, RunsPattern}};
}

}  // namespace pintle::model::cel
