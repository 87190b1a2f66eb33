// JSON text from elsewhere, checked and put on one line without building a document. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::model {

// Appends `text` without its white space. False, and nothing is appended, unless it is one value.
bool AppendCompactJson(std::string_view text, std::string& out);

}  // namespace pintle::model
