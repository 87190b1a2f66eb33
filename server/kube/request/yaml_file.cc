// Configuration files in YAML. Releases have read them with yaml-cpp, which accepts more than
// libyaml, and a file that has started a member must keep its meaning.
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <sstream>
#include <utility>

#include "base/line_ends.h"
#include "object/text.h"
#include "server/kube/request/media.h"
#include "server/kube/request/yaml_builder.h"
#include "server/kube/request/yaml_text.h"

namespace pintle::server::kube {
namespace {

// Keeps the first error, as the parser cannot be told to stop.
class YamlCppEvents final : public YAML::EventHandler {
 public:
  explicit YamlCppEvents(YamlBuilder& builder) : builder_(builder) {}

  const Result<Done>& result() const { return result_; }
  const YAML::Mark& start() const { return start_; }

  void OnDocumentStart(const YAML::Mark& mark) override { start_ = mark; }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    OnScalar(mark, "?", anchor, "");
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (result_.ok()) result_ = builder_.Alias(NameOf(anchor), mark.line);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    if (result_.ok())
      result_ = builder_.Scalar(tag, WithWholeCharacters(text), NameOf(anchor), mark.line);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    if (result_.ok()) result_ = builder_.Open(Json::array(), NameOf(anchor), mark.line);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    if (result_.ok()) result_ = builder_.Open(Json::object(), NameOf(anchor), mark.line);
  }
  void OnSequenceEnd() override { OnMapEnd(); }
  void OnMapEnd() override {
    if (result_.ok()) result_ = builder_.Close();
  }

 private:
  static std::string NameOf(YAML::anchor_t anchor) {
    return anchor == YAML::NullAnchor ? "" : StrCat(anchor);
  }

  YamlBuilder& builder_;
  Result<Done> result_ = Done{};
  YAML::Mark start_;
};

Result<Json> ReadWithYamlCpp(const std::string& text, StrictProblems& problems) {
  std::istringstream stream{text};
  YAML::Parser parser(stream);
  Json found;
  for (int before = -1;;) {
    YamlBuilder builder(text.size(), &problems);
    YamlCppEvents events(builder);
    if (!parser.HandleNextDocument(events)) return found;
    if (!events.result().ok()) return events.result().error();
    // yaml-cpp stays for ever at what can begin no document, such as a bracket too many.
    if (std::exchange(before, events.start().pos) == events.start().pos)
      return YamlError(
          StrCat("line ", events.start().line + 1, ": did not find expected <document start>"));
    KUBE_RETURN_IF_ERROR(KeepOnlyDocument(builder.Take(), events.start().line, found));
  }
}

}  // namespace

Result<Json> ParseYamlFile(std::string_view content, StrictProblems& problems) {
  KUBE_ASSIGN_OR_RETURN(const std::string text, YamlAsUtf8(content));
  if (Trim(text).starts_with('{') && ParseJsonBody(text, nullptr).ok())
    return ParseYaml(text, &problems);
  try {
    // YAML ends a line at a lone CR, but yaml-cpp does not.
    return ReadWithYamlCpp(base::NormalizeLineEnds(text), problems);
  } catch (const YAML::Exception& error) {
    problems = {};
    Result<Json> parsed = ParseYaml(text, &problems);
    if (parsed.ok()) return parsed;
    return YamlError(StrCat("line ", error.mark.line + 1, ": ", error.msg));
  }
}

}  // namespace pintle::server::kube
