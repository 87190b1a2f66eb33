// A client's bytes as text that is safe in a terminal, a log and the web UI. Visible characters of
// every script stay. Invalid UTF-8, and characters that are invisible, control a terminal or
// override the direction of text, appear as \xNN for each byte. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace pintle::server::activity {

// Names and keys are cut here, wherever they are kept.
inline constexpr size_t kMaxNameBytes = 200;

// For a name or a key. One that reaches kMaxNameBytes ends with a whole character and "...".
// Backslashes are escaped too, and so are backticks, since they mark commands in a finding.
std::string Printable(std::string_view bytes);

// The same, but never cut.
std::string PrintableWhole(std::string_view bytes);

// PrintableWhole for a text that was published or stored with C's escapes.
std::string PrintableFromEscaped(const std::string& escaped);

// For a text that another process has composed. It leaves the results of Printable unchanged.
std::string PrintableMessage(std::string_view text);

// The same for a command's own output, which keeps its line breaks and tabs.
std::string PrintableLines(std::string_view text);

}  // namespace pintle::server::activity
