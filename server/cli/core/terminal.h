// What a command shows while it runs, and what the operator can tell it meanwhile.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/convert/backup/progress.h"

namespace pintle::server::cli {

// A line on the standard output, and in the report (report.h). Invisible characters are escaped,
// since a message may quote what a client has stored.
void Say(const std::string& line);
// A line on the standard error.
void Note(const std::string& line);
void Warn(const std::string& text);
// A bar on the standard error, if that is a terminal.
backup::Progress TerminalProgress();

// Columns, with a line break after each row. No row is empty.
using TableRows = std::vector<std::vector<std::string>>;
std::string Aligned(const TableRows& rows);

// Writes to the terminal that is the standard input, wherever the output goes. False: it cannot.
bool Prompt(const std::string& text);
// If the standard input is a terminal, shows there the lines that have gone elsewhere, and asks.
// False only if that person does not answer yes. Scripts are not asked.
bool Confirm(const std::string& question);

// From the first call on, a first signal asks for a clean end, and a second ends the process.
bool Interrupted();
// The same answer, without changing what a signal does.
bool HasDeferredSignal();

}  // namespace pintle::server::cli
