#include "server/cli/core/report.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/advice.h"
#include "base/mutex.h"
#include "server/process/keyring/hidden_tokens.h"

namespace pintle::server::cli {
namespace {

struct ReportState {
  nlohmann::json fields = {{"changed", false}};
  bool is_enabled = false;
  const char* separator = "{";  // before the next field
  base::Mutex mutex;
  nlohmann::json lines ABSL_GUARDED_BY(mutex) = nlohmann::json::object();
  size_t line_bytes ABSL_GUARDED_BY(mutex) = 0;
};

ReportState& TheReport() {
  static auto* const state = new ReportState;
  return *state;
}

// In ASCII, since a key may hold a terminal's escape sequences.
std::string ReportText(const nlohmann::json& json, int indent) {
  return json.dump(indent, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

}  // namespace

nlohmann::json& Report() { return TheReport().fields; }

void RecordLine(const char* list, const std::string& line) {
  constexpr size_t kMaxLineBytes = size_t{1} << 20;
  ReportState& state = TheReport();
  const base::MutexLock lock(state.mutex);
  state.line_bytes += line.size() + 1;
  if (state.line_bytes <= kMaxLineBytes) state.lines[list].push_back(line);
}

std::FILE* ReserveOutput() {
  static std::FILE* const output = [] {
    std::FILE* const copy = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3), "w");
    dup2(STDERR_FILENO, STDOUT_FILENO);
    setvbuf(stdout, nullptr, _IOLBF, 0);
    return copy != nullptr ? copy : std::fopen("/dev/full", "we");  // it was closed: writes fail
  }();
  return output;
}

absl::Status WriteAndFlush(std::FILE* output, std::string_view bytes) {
  if (std::fwrite(bytes.data(), 1, bytes.size(), output) == bytes.size() &&
      std::fflush(output) == 0)
    return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot write to the standard output");
}

absl::Status PrintResult(const char* field, const std::string& text) {
  Report()[field] = std::string(absl::StripTrailingAsciiWhitespace(text));
  return IsReportEnabled() ? absl::OkStatus() : WriteAndFlush(stdout, text);
}

void StreamReportList(const char* field, size_t size,
                      absl::FunctionRef<nlohmann::json(size_t)> item) {
  if (!IsReportEnabled()) return;
  std::fprintf(ReserveOutput(), "%s\"%s\":[", std::exchange(TheReport().separator, ","), field);
  for (size_t i = 0; i < size; ++i)
    std::fprintf(ReserveOutput(), "%s\n%s", i == 0 ? "" : ",", ReportText(item(i), -1).c_str());
  std::fputs("\n]", ReserveOutput());
}

void EnableReport() { TheReport().is_enabled = ReserveOutput() != nullptr; }
bool IsReportEnabled() { return TheReport().is_enabled; }

absl::Status PrintReport(const absl::Status& result) {
  ReportState& state = TheReport();
  if (!state.is_enabled) return absl::OkStatus();
  const base::MutexLock lock(state.mutex);
  for (const char* list : {"messages", "warnings"}) {
    nlohmann::json& all = state.fields.emplace(list, nlohmann::json::array()).first.value();
    for (const nlohmann::json& line : state.lines[list]) all.push_back(line);
  }
  if (!result.ok())
    Report().update({{"error", keyring::WithoutJoinTokens(std::string(result.message()))},
                     {"advice", keyring::WithoutJoinTokens(base::AdviceOf(result))}});
  return WriteAndFlush(ReserveOutput(), state.separator + ReportText(Report(), 2).substr(1) + "\n");
}

}  // namespace pintle::server::cli
