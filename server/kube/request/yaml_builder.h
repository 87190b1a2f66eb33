// YamlBuilder: makes JSON of the events of one YAML document, with aliases and merge keys resolved.
// It checks sizes and depth before memory is spent. Lines count from 0. One thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/kube/meta/status_error.h"
#include "server/kube/openapi/decode.h"

namespace pintle::server::kube {

class YamlBuilder {
 public:
  // `text_bytes`: the size of the document. `problems` may be null.
  YamlBuilder(size_t text_bytes, StrictProblems* problems)
      : bytes_(text_bytes), problems_(problems) {}

  // `anchor` may be empty. `tag`: as YamlScalar takes it. No call may follow an error.
  Result<Done> Scalar(const std::string& tag, const std::string& text, const std::string& anchor,
                      int line);
  Result<Done> Alias(const std::string& anchor, int line);
  Result<Done> Open(Json empty, const std::string& anchor, int line);
  Result<Done> Close();

  Json Take() { return std::move(root_); }

 private:
  // A list or map that is still open.
  struct Level {
    enum class At { kKey, kValue, kMerge };
    Json value;
    int line = 0;
    std::optional<size_t> anchor;
    At at = At::kKey;  // of a map: what comes next
    std::string key{};
    int key_line = 0;
    std::set<std::string> merged{};  // keys that << brought: these may be written again
  };
  struct Anchored {
    Json value;
    JsonSize extent;
  };

  std::optional<size_t> Define(const std::string& anchor);
  Result<Done> Finish(Json value, int line, std::optional<size_t> anchor);
  Result<Done> Add(Json value, int line);
  void Set(Level& level, Json value);
  static Result<Done> Merge(Level& level, Json value);

  size_t bytes_;  // of the text, and of all that aliases have copied
  StrictProblems* problems_;
  Json root_;
  std::vector<Level> levels_;
  std::map<std::string, size_t> anchors_;          // the latest of each name, in anchored_
  std::vector<std::optional<Anchored>> anchored_;  // nullopt: still open
  size_t anchored_bytes_ = 0;
};

// Adds a document to what a text has given so far. All but one must be empty.
Result<Done> KeepOnlyDocument(Json document, int line, Json& found);

}  // namespace pintle::server::kube
