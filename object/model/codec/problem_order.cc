// Strict decoding finds duplicate fields while it parses and unknown ones afterwards, by name.
// Upstream reports both in the order of the text.
#include <simdjson.h>

#include <algorithm>
#include <map>
#include <string>

#include "object/model/codec/decode.h"

namespace pintle::model {
namespace {

class ProblemOrder {
 public:
  explicit ProblemOrder(const std::vector<std::string>& messages) {
    for (const std::string& message : messages) places_[message] = kNowhere;
  }

  void Visit(const simdjson::dom::element& value, const std::string& path) {
    if (value.is_array()) {
      size_t index = 0;
      for (const simdjson::dom::element& item : simdjson::dom::array(value))
        Visit(item, path + "[" + std::to_string(index++) + "]");
    } else if (value.is_object()) {
      std::map<std::string_view, int> counts;
      for (const auto& [name, member] : simdjson::dom::object(value)) {
        const std::string below = (path.empty() ? "" : path + ".") + std::string(name);
        Note((++counts[name] == 1 ? "unknown field \"" : "duplicate field \"") + below + "\"");
        Visit(member, below);
      }
    }
  }

  size_t PlaceOf(const std::string& message) const { return places_.at(message); }

 private:
  static constexpr size_t kNowhere = SIZE_MAX;

  void Note(const std::string& message) {
    if (const auto found = places_.find(message); found != places_.end())
      found->second = std::min(found->second, next_++);
  }

  std::map<std::string, size_t> places_;
  size_t next_ = 0;
};

}  // namespace

void StrictProblems::SortAsIn(std::string_view json) {
  constexpr size_t kMaxSortedBytes = size_t{32} << 10;  // the paths can add up to its square
  if (messages.size() < 2 || json.empty() || json.size() > kMaxSortedBytes) return;
  simdjson::dom::parser parser;
  simdjson::dom::element document;
  if (parser.parse(json.data(), json.size()).get(document) != simdjson::SUCCESS) return;
  // Go's decoder skips an unknown field, and so does not see that it is repeated.
  constexpr std::string_view kUnknown = "unknown";
  for (const std::string& each : std::vector(messages)) {
    if (each.starts_with(kUnknown))
      std::erase(messages, "duplicate" + each.substr(kUnknown.size()));
  }
  ProblemOrder order(messages);
  order.Visit(document, "");
  std::ranges::stable_sort(messages, {},
                           [&](const std::string& each) { return order.PlaceOf(each); });
}

}  // namespace pintle::model
