// JsonProjection: cuts a few members out of a JSON text without parsing the rest.
// Immutable after Add; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::model {

class JsonProjection {
 public:
  // What becomes of objects and arrays on the way to a path, if they hold nothing that is kept.
  // Dropping them changes the indexes of items.
  enum class Empty { kKeep, kDrop };

  explicit JsonProjection(Empty empty = Empty::kKeep) : empty_(empty) {}

  // Keeps the value at a dotted path. A path continues into every item of an array; "" is the whole
  // document. "data.*" keeps only the names of the members of `data`, with null for their values.
  void Add(std::string_view path);
  void AddPathsOf(const JsonProjection& other);

  // A JSON object that equals `json` at every added path. nullopt: `json` is not an object, or is
  // malformed. What is skipped is not validated.
  std::optional<std::string> Apply(std::string_view json) const;

 private:
  // Each returns the position after the value at `at`, or null if it is malformed.
  const char* CopyValue(const char* at, const char* end, std::string& out) const;
  const char* CopyMembers(const char* at, const char* end, std::string& out) const;
  const char* CopyItems(const char* at, const char* end, std::string& out) const;

  // Takes back what was written from `start` on, if its value, from `value` on, is to be dropped.
  void DropIfEmpty(size_t start, size_t value, std::string& out) const;
  JsonProjection& Member(std::string_view name);

  Empty empty_;
  std::string name_;
  bool whole_ = false;
  bool keeps_names_ = false;
  std::vector<JsonProjection> members_;
};

}  // namespace pintle::model
