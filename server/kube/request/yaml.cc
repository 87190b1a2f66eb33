// YAML bodies, read as kubectl reads a file: docs of the rules in yaml_text.h.
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "base/line_ends.h"
#include "net/http/http.h"
#include "object/text.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/request/media.h"
#include "server/kube/request/yaml_text.h"

namespace pintle::server::kube {
namespace {

// All of the text, and all that aliases copy.
constexpr size_t kMostYamlBytes = net::kMostHttpBodyBytes;
// What is kept of anchors, in case that somebody refers to them: anchors within anchors add up.
constexpr size_t kMostAnchoredBytes = 4 * kMostYamlBytes;

// Thrown through the parser, which has no other way to stop; caught in ParseYaml.
struct YamlRefusal {
  StatusError error;
};

[[noreturn]] void RefuseYaml(std::string_view why) {
  throw YamlRefusal{BadRequest(StrCat("error converting YAML to JSON: yaml: ", why))};
}

// How a key is called in JSON.
std::string KeyText(const Json& key) {
  if (key.is_string()) return key.get<std::string>();
  if (key.is_boolean() || key.is_number()) return Dump(key);
  RefuseYaml(StrCat("invalid map key: ", Dump(key)));
}

// Builds JSON out of the parser's events, so that sizes and depth are seen before memory is spent.
class YamlReader : public YAML::EventHandler {
 public:
  YamlReader(size_t bytes, StrictProblems* problems) : bytes_(bytes), problems_(problems) {}

  Json Take() { return std::move(root_); }
  const YAML::Mark& start() const { return start_; }

  void OnDocumentStart(const YAML::Mark& mark) override { start_ = mark; }
  void OnDocumentEnd() override {}
  void OnAnchor(const YAML::Mark&, const std::string& name) override { anchor_name_ = name; }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Name(anchor);
    Finish(nullptr, mark.line, anchor);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchored_.find(anchor);
    if (found == anchored_.end())
      RefuseYaml(StrCat("anchor '", names_[anchor], "' value contains itself"));
    if (static_cast<int>(levels_.size()) + found->second.extent.depth > kMaxJsonDepth)
      RefuseYaml("exceeded max depth");
    bytes_ += found->second.extent.bytes;
    if (bytes_ > kMostYamlBytes) throw YamlRefusal{TooLargeBody(kMostYamlBytes)};
    Add(found->second.value, mark.line);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    Name(anchor);
    const bool merges = text == "<<" && (tag == "?" || tag == "tag:yaml.org,2002:merge");
    if (merges && !levels_.empty() && levels_.back().value.is_object() &&
        levels_.back().at == Level::At::kKey) {
      levels_.back().at = Level::At::kMerge;
      return;
    }
    Result<Json> value = YamlScalar(tag, text);
    if (!value.ok()) throw YamlRefusal{value.error()};
    Finish(*std::move(value), mark.line, anchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    Open(Json::array(), mark.line, anchor);
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    Open(Json::object(), mark.line, anchor);
  }
  void OnMapEnd() override { Close(); }

 private:
  // A list or map that is still open.
  struct Level {
    enum class At { kKey, kValue, kMerge };
    Json value;
    int line = 0;
    YAML::anchor_t anchor = YAML::NullAnchor;
    At at = At::kKey;  // of a map: what comes next
    std::string key;
    int key_line = 0;
    std::set<std::string> merged;  // keys that << brought: these may be written again
  };
  struct Anchored {
    Json value;
    JsonSize extent;
  };

  void Name(YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) names_[anchor] = anchor_name_;
  }

  void Open(Json value, int line, YAML::anchor_t anchor) {
    if (levels_.size() >= static_cast<size_t>(kMaxJsonDepth)) RefuseYaml("exceeded max depth");
    Name(anchor);
    Level level;
    level.value = std::move(value);
    level.line = line;
    level.anchor = anchor;
    levels_.push_back(std::move(level));
  }

  void Close() {
    Level done = std::move(levels_.back());
    levels_.pop_back();
    Finish(std::move(done.value), done.line, done.anchor);
  }

  void Finish(Json value, int line, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) {
      const JsonSize extent = MeasureJson(value);
      anchored_bytes_ += extent.bytes;
      if (anchored_bytes_ > kMostAnchoredBytes) throw YamlRefusal{TooLargeBody(kMostYamlBytes)};
      anchored_[anchor] = {value, extent};
    }
    Add(std::move(value), line);
  }

  void Add(Json value, int line) {
    if (levels_.empty()) {
      root_ = std::move(value);
      return;
    }
    Level& level = levels_.back();
    if (level.value.is_array()) {
      level.value.push_back(std::move(value));
    } else if (level.at == Level::At::kKey) {
      level.key = KeyText(value);
      level.key_line = line;
      level.at = Level::At::kValue;
    } else {
      if (level.at == Level::At::kMerge) {
        Merge(level, std::move(value));
      } else {
        Set(level, std::move(value));
      }
      level.at = Level::At::kKey;
    }
  }

  void Set(Level& level, Json value) {
    const bool known = level.value.contains(level.key);
    if (level.merged.erase(level.key) == 0 && known) Repeated(level);
    level.value[level.key] = std::move(value);
  }

  void Repeated(const Level& level) {
    if (problems_ == nullptr || problems_->yaml.size() >= kMaxStrictProblems) return;
    problems_->yaml.push_back(
        StrCat("line ", level.key_line + 1, ": key ", Dump(level.key), " already set in map"));
  }

  // Later keys win, merged or not; of several maps the first does.
  static void Merge(Level& level, Json value) {
    if (value.is_object()) value = Json::array({std::move(value)});
    const bool fits =
        value.is_array() &&
        std::all_of(value.begin(), value.end(), [](const Json& each) { return each.is_object(); });
    if (!fits) RefuseYaml("map merge requires map or sequence of maps as the value");
    for (auto map = value.rbegin(); map != value.rend(); ++map) {
      for (auto& [key, member] : map->items()) {
        level.merged.insert(key);
        level.value[key] = std::move(member);
      }
    }
  }

  size_t bytes_;
  StrictProblems* problems_;
  Json root_;
  YAML::Mark start_;
  std::vector<Level> levels_;
  std::string anchor_name_;
  std::map<YAML::anchor_t, std::string> names_;
  std::map<YAML::anchor_t, Anchored> anchored_;
  size_t anchored_bytes_ = 0;
};

// yaml-cpp takes in all that is open before it tells of any of it: a body of brackets would cost
// seconds and hundreds of megabytes. Texts within the document are not told from its own brackets,
// so that this bound is far above the one for depth.
bool HasTooManyOpen(std::string_view text) {
  constexpr int kMostOpen = 10'000;
  int open = 0;
  for (const char c : text) {
    if (c == '[' || c == '{') ++open;
    if ((c == ']' || c == '}') && open > 0) --open;
    if (open > kMostOpen) return true;
  }
  return false;
}

// Of several documents all but one must be empty.
Json ReadDocuments(const std::string& text, StrictProblems* problems) {
  std::istringstream stream{text};
  YAML::Parser parser(stream);
  Json found;
  for (int before = -1;;) {
    YamlReader reader(text.size(), problems);
    if (!parser.HandleNextDocument(reader)) return found;
    // yaml-cpp stays for ever at what can begin no document, such as a bracket too many.
    if (reader.start().pos == before)
      RefuseYaml(
          StrCat("line ", reader.start().line + 1, ": did not find expected <document start>"));
    before = reader.start().pos;
    Json document = reader.Take();
    if (document.is_null()) continue;
    if (!found.is_null())
      RefuseYaml(StrCat(
          "line ", reader.start().line + 1,
          ": multiple YAML documents are not supported: send each object in its own request"));
    found = std::move(document);
  }
}

}  // namespace

Result<Json> ParseYaml(std::string_view body, StrictProblems* problems) {
  KUBE_ASSIGN_OR_RETURN(std::string text, YamlAsUtf8(body));
  // YAML ends a line at a lone CR, but yaml-cpp does not.
  if (Contains(text, "\r")) text = base::NormalizeLineEnds(text);
  // JSON is YAML, and read in a tenth of the time.
  if (Trim(text).starts_with('{')) {
    StrictProblems met;
    absl::StatusOr<Json> parsed = ParseJsonBody(text, &met);
    if (parsed.ok()) {
      if (problems != nullptr) *problems = std::move(met);
      return *std::move(parsed);
    }
  }
  if (HasTooManyOpen(text))
    return BadRequest("error converting YAML to JSON: yaml: exceeded max depth");
  try {
    return ReadDocuments(text, problems);
  } catch (const YamlRefusal& refusal) {
    return refusal.error;
  } catch (const YAML::Exception& error) {
    return BadRequest(
        StrCat("error converting YAML to JSON: yaml: line ", error.mark.line + 1, ": ", error.msg));
  }
}

}  // namespace pintle::server::kube
