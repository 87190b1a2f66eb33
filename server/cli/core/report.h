// The report: the one JSON object that a command prints with --json (docs/formats/json-output.md).
//
// It is process-wide, since a command may run several plans. `Execute` adds the steps and sets
// "changed", `Say` and `Warn` add their lines, and run.cc prints it once, with the error if there
// is one. Without --json it is collected and dropped. Only the command's own thread may use it,
// except for RecordLine.
#pragma once

#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace pintle::server::cli {

// For a command's own fields. A change that is no step of a Plan sets "changed" itself.
nlohmann::json& Report();
// Appends to the list "messages" or "warnings". Lines after the first MiB are dropped.
void RecordLine(const char* list, const std::string& line);

// Returns the real standard output. Whatever else is written there, also by a child process, goes
// to the standard error from now on.
std::FILE* ReserveOutput();
absl::Status WriteAndFlush(std::FILE* output, std::string_view bytes);

// A result that scripts use, such as a secret: with --json it is only a field, otherwise `text`.
absl::Status PrintResult(const char* field, const std::string& text);
// With --json, prints a list of the report at once, so that it need not fit in memory.
void StreamReportList(const char* field, size_t size,
                      absl::FunctionRef<nlohmann::json(size_t)> item);

// For Context and run.cc.
void EnableReport();
bool IsReportEnabled();
absl::Status PrintReport(const absl::Status& result);

}  // namespace pintle::server::cli
