#include "server/kube/request/yaml_builder.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "net/http/http.h"
#include "object/text.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/request/yaml_text.h"

namespace pintle::server::kube {
namespace {

// All of the text, and all that aliases copy.
constexpr size_t kMaxYamlBytes = net::kMostHttpBodyBytes;
// What is kept of anchors, in case an alias refers to them: anchors within anchors add up.
constexpr size_t kMaxAnchoredBytes = 4 * kMaxYamlBytes;

}  // namespace

Result<Done> YamlBuilder::Scalar(const std::string& tag, const std::string& text,
                                 const std::string& anchor, int line) {
  const bool merges = text == "<<" && (tag == "?" || tag == "tag:yaml.org,2002:merge");
  if (merges && !levels_.empty() && levels_.back().value.is_object() &&
      levels_.back().at == Level::At::kKey) {
    levels_.back().at = Level::At::kMerge;
    return Done{};
  }
  KUBE_ASSIGN_OR_RETURN(Json value, YamlScalar(tag, text));
  return Finish(std::move(value), line, Define(anchor));
}

Result<Done> YamlBuilder::Alias(const std::string& anchor, int line) {
  const auto found = anchors_.find(anchor);
  if (found == anchors_.end()) return YamlError(StrCat("unknown anchor '", anchor, "' referenced"));
  const std::optional<Anchored>& target = anchored_[found->second];
  if (!target) return YamlError(StrCat("anchor '", anchor, "' value contains itself"));
  if (static_cast<int>(levels_.size()) + target->extent.depth > kMaxJsonDepth)
    return YamlError("exceeded max depth");
  bytes_ += target->extent.bytes;
  if (bytes_ > kMaxYamlBytes) return TooLargeBody(kMaxYamlBytes);
  return Add(target->value, line);
}

Result<Done> YamlBuilder::Open(Json empty, const std::string& anchor, int line) {
  if (levels_.size() >= static_cast<size_t>(kMaxJsonDepth)) return YamlError("exceeded max depth");
  levels_.push_back({.value = std::move(empty), .line = line, .anchor = Define(anchor)});
  return Done{};
}

Result<Done> YamlBuilder::Close() {
  Level done = std::move(levels_.back());
  levels_.pop_back();
  return Finish(std::move(done.value), done.line, done.anchor);
}

std::optional<size_t> YamlBuilder::Define(const std::string& anchor) {
  if (anchor.empty()) return std::nullopt;
  anchored_.emplace_back();
  return anchors_[anchor] = anchored_.size() - 1;
}

Result<Done> YamlBuilder::Finish(Json value, int line, std::optional<size_t> anchor) {
  if (anchor) {
    const JsonSize extent = MeasureJson(value);
    anchored_bytes_ += extent.bytes;
    if (anchored_bytes_ > kMaxAnchoredBytes) return TooLargeBody(kMaxYamlBytes);
    anchored_[*anchor] = Anchored{value, extent};
  }
  return Add(std::move(value), line);
}

Result<Done> YamlBuilder::Add(Json value, int line) {
  if (levels_.empty()) {
    root_ = std::move(value);
    return Done{};
  }
  Level& level = levels_.back();
  if (level.value.is_array()) {
    level.value.push_back(std::move(value));
  } else if (level.at == Level::At::kKey) {
    if (value.is_null() || value.is_structured())
      return YamlError(StrCat("invalid map key: ", Dump(value)));
    level.key = value.is_string() ? value.get<std::string>() : Dump(value);
    level.key_line = line;
    level.at = Level::At::kValue;
  } else if (std::exchange(level.at, Level::At::kKey) == Level::At::kMerge) {
    return Merge(level, std::move(value));
  } else {
    Set(level, std::move(value));
  }
  return Done{};
}

void YamlBuilder::Set(Level& level, Json value) {
  const bool is_repeated = level.merged.erase(level.key) == 0 && level.value.contains(level.key);
  if (is_repeated && problems_ != nullptr && problems_->yaml.size() < kMaxStrictProblems)
    problems_->yaml.push_back(
        StrCat("line ", level.key_line + 1, ": key ", Dump(level.key), " already set in map"));
  level.value[level.key] = std::move(value);
}

// Later keys win, merged or not; of several maps the first does.
Result<Done> YamlBuilder::Merge(Level& level, Json value) {
  if (value.is_object()) value = Json::array({std::move(value)});
  if (!value.is_array() || !std::all_of(value.begin(), value.end(), std::mem_fn(&Json::is_object)))
    return YamlError("map merge requires map or sequence of maps as the value");
  for (auto map = value.rbegin(); map != value.rend(); ++map) {
    for (const auto& [key, member] : map->items()) {
      level.merged.insert(key);
      level.value[key] = std::move(member);
    }
  }
  return Done{};
}

Result<Done> KeepOnlyDocument(Json document, int line, Json& found) {
  if (document.is_null()) return Done{};
  if (!found.is_null())
    return YamlError(
        StrCat("line ", line + 1,
               ": multiple YAML documents are not supported: send each object in its own request"));
  found = std::move(document);
  return Done{};
}

}  // namespace pintle::server::kube
