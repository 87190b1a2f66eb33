// JSON values and edits that are chosen by the fuzzer's bytes, guided by the schema.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube::fuzz {

// Every choice is the first one once the input is used up.
class Choices {
 public:
  explicit Choices(std::span<const uint8_t> input) : input_(input) {}

  bool empty() const { return input_.empty(); }
  size_t Below(size_t limit);
  bool OneIn(size_t count) { return Below(count) == count - 1; }
  template <typename List>
  const auto& Of(const List& list) {
    return list[Below(std::size(list))];
  }
  // A word that means something somewhere in the API, or bytes of the input.
  std::string Text();

 private:
  std::span<const uint8_t> input_;
};

Json AnyValue(Choices& choices, int depth = 0);
// Sets, removes or repeats one value somewhere in `object`. `definition` may be null.
void Edit(Choices& choices, const Definition* definition, Json& object, int depth = 0);
// The JSON pointer of some value in `object`, or of a place next to one.
std::string AnyPointer(Choices& choices, const Json& object);

}  // namespace pintle::server::kube::fuzz
