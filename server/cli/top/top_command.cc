#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/activity/member_report.h"
#include "server/activity/printable.h"
#include "server/cli/client/survey.h"
#include "server/cli/client/top_client.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/top/top_screen.h"

namespace pintle::server::cli {
namespace {

// Asks the member that responded last, and the others when that one fails.
class TopSource {
 public:
  static absl::StatusOr<TopSource> Find(const Context& context) {
    std::vector<std::string> urls = absl::StrSplit(context.endpoint, ',', absl::SkipEmpty());
    absl::StatusOr<Installation> installation = FindInstallation(context.member);
    if (!installation.ok() && !context.member.names_one()) {
      if (urls.empty())
        urls = absl::StrSplit(VariableOrEmpty("ETCDCTL_ENDPOINTS"), ',', absl::SkipEmpty());
      if (urls.empty()) return installation.status();
      PINTLE_ASSIGN_OR_RETURN(Connector connector, Connector::ForFlags(context.client));
      return TopSource(std::move(connector), std::move(urls), std::nullopt);
    }
    PINTLE_RETURN_IF_ERROR(installation.status());
    PINTLE_ASSIGN_OR_RETURN(Connector connector,
                            Connector::ForMember(*installation, context.client));
    if (!urls.empty()) return TopSource(std::move(connector), std::move(urls), std::nullopt);
    urls = {LocalClientUrl(installation->config)};
    return TopSource(std::move(connector), std::move(urls), *std::move(installation));
  }

  absl::StatusOr<nlohmann::json> Fetch() {
    absl::Status first_error;
    for (size_t tried = 0; tried < urls_.size(); ++tried) {
      absl::StatusOr<nlohmann::json> top = FetchFromFirst();
      if (top.ok()) return top;
      if (NeedsLogin(top.status())) {
        return base::WithAdvice(top.status(),
                                "Only the etcd user root may see this: add --user root.");
      }
      first_error.Update(absl::UnavailableError(absl::StrCat(
          urls_.front(), ": ", activity::Printable(std::string(top.status().message())))));
      client_.reset();
      AddOtherMembers();
      std::rotate(urls_.begin(), urls_.begin() + 1, urls_.end());
    }
    return first_error;
  }

 private:
  TopSource(Connector connector, std::vector<std::string> urls, std::optional<Installation> own)
      : connector_(std::move(connector)), urls_(std::move(urls)), own_(std::move(own)) {}

  absl::StatusOr<nlohmann::json> FetchFromFirst() {
    if (client_ == nullptr) {
      PINTLE_ASSIGN_OR_RETURN(client_, connector_.Connect(urls_.front()));
    }
    return FetchTop(*client_, /*with_keys=*/true);
  }

  void AddOtherMembers() {
    if (!own_) return;
    const Survey survey = SurveyOwnCluster(*own_, connector_).value_or(Survey());
    for (const MemberReport& report : survey.members) {
      for (const std::string& url : report.member.client_urls) {
        if (report.responds && std::ranges::count(urls_, url) == 0) urls_.push_back(url);
      }
    }
  }

  Connector connector_;
  std::vector<std::string> urls_;
  std::optional<Installation> own_;  // nullopt: only the given URLs are asked
  std::shared_ptr<Client> client_;
};

// The count of a large store's keys outlasts one request.
absl::StatusOr<nlohmann::json> FetchWithKeys(TopSource& source) {
  const absl::Time deadline = base::MonotonicNow() + absl::Seconds(20);
  while (true) {
    PINTLE_ASSIGN_OR_RETURN(nlohmann::json top, source.Fetch());
    if (!top["store"].is_null() || base::MonotonicNow() > deadline) return top;
    absl::SleepFor(absl::Milliseconds(200));
  }
}

ScreenLimits LimitsOfTerminal(size_t rows) {
  winsize size{};
  const bool is_known =
      ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 1 && size.ws_col > 0;
  return {rows, is_known ? size.ws_row - 1U : 23U, is_known ? size.ws_col : 80U};
}

// After the first screen, an error replaces the tables until a member responds again.
absl::Status RefreshUntilInterrupted(TopSource& source, size_t rows) {
  constexpr absl::Duration kInterval = absl::Seconds(2);
  for (bool is_first = true; !Interrupted(); is_first = false) {
    const absl::Time next = base::MonotonicNow() + kInterval;
    const absl::StatusOr<nlohmann::json> top = source.Fetch();
    const absl::StatusOr<std::string> screen =
        top.ok() ? TopScreen(*top, LimitsOfTerminal(rows)) : top.status();
    if (is_first) PINTLE_RETURN_IF_ERROR(screen.status());
    const std::string text = screen.value_or(absl::StrCat(screen.status().message(), "\n"));
    // Each line is erased before it is written: afterwards, a full one would lose its last column.
    std::cout << "\033[H\033[K" << absl::StrReplaceAll(text, {{"\n", "\n\033[K"}}) << "\033[J"
              << std::flush;
    while (!Interrupted() && base::MonotonicNow() < next) absl::SleepFor(absl::Milliseconds(50));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status TopCommand(CLI::App& app, Context& context) {
  bool once = false;
  size_t rows = 0;
  app.add_flag("--once", once, "Print the tables once, as it does without a terminal");
  AddOption(app, "--rows COUNT", rows,
            "Rows of each table; by default 5, or what fits the terminal")
      ->check(CLI::Range(size_t{1}, activity::kReportRows));
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(TopSource source, TopSource::Find(context));
  if (!context.wants_json && !once && isatty(STDOUT_FILENO) != 0)
    return RefreshUntilInterrupted(source, rows == 0 ? activity::kReportRows : rows);
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json top, FetchWithKeys(source));
  ScreenLimits limits;
  if (rows != 0) limits.rows = rows;
  PINTLE_ASSIGN_OR_RETURN(const std::string text, TopScreen(top, limits));
  Report().update(top);
  if (!context.wants_json) std::cout << text;
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
