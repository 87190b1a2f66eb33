#include "object/model/document/json_projection.h"

#include <algorithm>

#include "object/model/document/json_scan.h"

namespace pintle::model {
namespace {

const char* CopyVerbatim(const char* at, const char* end, std::string& out) {
  const char* const after = SkipJsonValue(at, end);
  if (after != nullptr) out.append(at, after);
  return after;
}

}  // namespace

void JsonProjection::Add(std::string_view path) {
  if (path.empty()) {
    whole_ = true;
    return;
  }
  if (path == "*") {
    keeps_names_ = true;
    return;
  }
  const std::string_view name = path.substr(0, path.find('.'));
  Member(name).Add(path.substr(std::min(path.size(), name.size() + 1)));
}

void JsonProjection::AddPathsOf(const JsonProjection& other) {
  whole_ |= other.whole_;
  keeps_names_ |= other.keeps_names_;
  for (const JsonProjection& member : other.members_) Member(member.name_).AddPathsOf(member);
}

JsonProjection& JsonProjection::Member(std::string_view name) {
  const auto member = std::ranges::find(members_, name, &JsonProjection::name_);
  if (member != members_.end()) return *member;
  members_.emplace_back(empty_).name_ = name;
  return members_.back();
}

void JsonProjection::DropIfEmpty(size_t start, size_t value, std::string& out) const {
  if (empty_ == Empty::kKeep || whole_) return;
  const std::string_view written = std::string_view(out).substr(value);
  if (written == "{}" || written == "[]") out.resize(start);
}

std::optional<std::string> JsonProjection::Apply(std::string_view json) const {
  constexpr size_t kUsualBytes = 512;
  constexpr size_t kPaddingBytes = 64;
  if (!json.starts_with('{')) return std::nullopt;
  std::string text;
  text.reserve(json.size() + kPaddingBytes);
  text = json;
  const PaddedJson padded(text);
  std::string out;
  out.reserve(kUsualBytes);
  const char* const after = CopyValue(padded.begin(), padded.end(), out);
  if (after == nullptr || SkipJsonSpace(after) != padded.end()) return std::nullopt;
  return out;
}

const char* JsonProjection::CopyValue(const char* at, const char* end, std::string& out) const {
  if (!whole_ && *at == '{') return CopyMembers(at, end, out);
  if (!whole_ && *at == '[') return CopyItems(at, end, out);
  return CopyVerbatim(at, end, out);
}

const char* JsonProjection::CopyMembers(const char* at, const char* end, std::string& out) const {
  out += '{';
  at = SkipJsonSpace(at + 1);
  while (*at != '}') {
    if (at >= end || *at != '"') return nullptr;
    const char* const name_end = FindJsonStringEnd(at + 1);
    const std::string_view name(at + 1, name_end);
    at = SkipJsonSpace(name_end + 1);
    if (*at != ':') return nullptr;
    at = SkipJsonSpace(at + 1);
    const auto member = std::ranges::find(members_, name, &JsonProjection::name_);
    // An escaped name may spell a wanted one: the parser decides.
    if (member != members_.end() || name.find('\\') != std::string_view::npos) {
      const size_t start = out.size();
      out.append(out.back() == '{' ? "\"" : ",\"").append(name).append("\":");
      const size_t value = out.size();
      at = member == members_.end() ? CopyVerbatim(at, end, out) : member->CopyValue(at, end, out);
      if (member != members_.end()) member->DropIfEmpty(start, value, out);
    } else {
      if (keeps_names_) out.append(out.back() == '{' ? "\"" : ",\"").append(name).append("\":null");
      at = SkipJsonValue(at, end);
    }
    if (at == nullptr) return nullptr;
    at = SkipJsonSpace(at);
    if (*at == '}') break;
    if (*at != ',') return nullptr;
    at = SkipJsonSpace(at + 1);
    if (*at == '}') return nullptr;
  }
  out += '}';
  return at + 1;
}

const char* JsonProjection::CopyItems(const char* at, const char* end, std::string& out) const {
  out += '[';
  at = SkipJsonSpace(at + 1);
  while (*at != ']') {
    const size_t start = out.size();
    if (out.back() != '[') out += ',';
    const size_t value = out.size();
    // Nested arrays are not entered, so that the input cannot choose the depth of the recursion.
    at = *at == '{' ? CopyMembers(at, end, out) : CopyVerbatim(at, end, out);
    if (at == nullptr) return nullptr;
    DropIfEmpty(start, value, out);
    at = SkipJsonSpace(at);
    if (*at == ']') break;
    if (*at != ',') return nullptr;
    at = SkipJsonSpace(at + 1);
    if (*at == ']') return nullptr;
  }
  out += ']';
  return at + 1;
}

}  // namespace pintle::model
