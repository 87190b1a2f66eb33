// What a YAML scalar without quotes means to etcd and Kubernetes (sigs.k8s.io/yaml, goyaml.v2).
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <variant>

namespace pintle::inline object {

using YamlScalar = std::variant<std::nullptr_t, bool, int64_t, uint64_t, double, std::string_view>;

// "yes" → true, "0x1F" → 31, "012" → 10, "1e3" → 1000. A string is `text` itself.
YamlScalar PlainYamlScalar(std::string_view text);

}  // namespace pintle::inline object
