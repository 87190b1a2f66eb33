// The differences between two versions of an object, field by field. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

namespace pintle::server::undo {

struct FieldDifference {
  std::string path;
  // JSON text in ASCII, which may be cut, or "(hidden)". nullopt: the field is absent.
  std::optional<std::string> before;
  std::optional<std::string> after;

  bool repeats_others() const {
    return path == "metadata.generation" || path.ends_with("/last-applied-configuration");
  }
  std::string Text() const;  // for a terminal
  nlohmann::json ToJson() const;
};

// Without resourceVersion and managedFields. `shows_all`: also long values, and a Secret's.
std::vector<FieldDifference> ObjectDifferences(const nlohmann::json& before,
                                               const nlohmann::json& after, bool shows_all);

// The field manager whose entry has changed; empty if none or several have.
std::string ManagerOfChange(const nlohmann::json& before, const nlohmann::json& after);

}  // namespace pintle::server::undo
