// URLs as Go's net/url reads them, which is what Kubernetes validates and calls. Values; any
// thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::model {

struct Url {
  std::string scheme;  // in lower case
  std::optional<std::string> user_info;
  std::string host;  // with its brackets and port
  std::string path;  // escaped
  std::string query, fragment;

  static absl::StatusOr<Url> Parse(std::string_view text);
  // An absolute URL or an absolute path, as in an HTTP request line.
  static absl::Status CheckRequestUri(std::string_view text);

  std::string_view hostname() const;
  std::string_view port() const;  // empty: none
  // Malformed pairs are left out.
  std::map<std::string, std::vector<std::string>> QueryValues() const;
  bool operator==(const Url&) const = default;
};

}  // namespace pintle::model
