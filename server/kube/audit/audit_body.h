// Bodies as the audit log holds them: JSON on one line. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::server::kube {

// Of a response in any encoding. Empty: it is no object. Only YAML becomes a document.
std::string JsonOfResponse(std::string_view content_type, std::string_view body);

// Of an object, of a list's items and of a table's rows. `json`: valid, and without white space.
std::string WithoutManagedFields(std::string_view json);

}  // namespace pintle::server::kube
