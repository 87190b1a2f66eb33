// Every flag of kube-apiserver, and a few that older installers still pass, with what becomes
// of it. The translator, envtest's --help and the table in server/process/config/README.md all come
// from here.
#pragma once

#include <string_view>
#include <vector>

namespace pintle::server {

struct ApiServerFlag {
  enum class Class {
    kWorks,
    kNoMeaning,  // accepted with a log line
    kStops,      // would change behaviour or security
  };
  std::string_view name;
  Class kind;
  std::string_view note;
  std::string_view harmless_value;  // kStops: accepted, as is an empty one
};

const std::vector<ApiServerFlag>& ApiServerFlagTable();
const ApiServerFlag* FindApiServerFlag(std::string_view name);  // null: there is none
// Repeating it adds to it; otherwise the last value wins.
bool IsApiServerListFlag(std::string_view name);

}  // namespace pintle::server
