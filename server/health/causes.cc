#include "server/health/causes.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "server/convert/backup/status_text.h"

namespace pintle::server::health {
namespace {

using nlohmann::json;

// Half of the recent syncs took longer, and there were enough to tell. A very slow disk has few.
constexpr double kSlowSyncSeconds = 0.064, kVerySlowSyncSeconds = 2;
constexpr int64_t kLeastSyncs = 5;

std::string BytesAt(const json& object, const char* field) {
  return backup::HumanBytes(object.at(field).get<uint64_t>());
}

// The row with the most of `field`, if that is at least a third of the store's. Otherwise null.
const json* Dominant(const json& store, const char* table, const char* field) {
  const json* most = nullptr;
  for (const json& row : store.at(table)) {
    if (row.at("name") != "" && (most == nullptr || row.at(field) > most->at(field))) most = &row;
  }
  const bool is_enough =
      most != nullptr && most->at(field).get<double>() >= store.at(field).get<double>() / 3;
  return is_enough ? most : nullptr;
}

void ExplainStore(const json& store, Finding& finding) {
  const bool is_history = store.at("historyBytes") > store.at("liveBytes");
  const char* const field = is_history ? "historyBytes" : "liveBytes";
  absl::StrAppend(&finding.text, "; ", BytesAt(store, field), " of the store is ",
                  is_history ? "history" : "live data");
  const auto name_of = [](const json* row) { return row->at("name").get<std::string>(); };
  const json* const key = Dominant(store, "largestKeys", field);
  const json* const prefix = Dominant(store, "largestPrefixes", field);
  const json* const name_space = Dominant(store, "largestNamespaces", field);
  if (key != nullptr) {
    absl::StrAppend(
        &finding.text, ", with ", BytesAt(*key, field), " in ",
        is_history ? absl::StrCat(key->at("versions").get<int64_t>(), " versions of ") : "",
        name_of(key));
  } else {
    if (prefix != nullptr)
      absl::StrAppend(&finding.text, ", with ", BytesAt(*prefix, field), " under ",
                      name_of(prefix));
    if (name_space != nullptr) {
      absl::StrAppend(&finding.text, prefix == nullptr ? ", with " : " and ",
                      BytesAt(*name_space, field), " in the namespace ", name_of(name_space));
    }
  }
  if (!is_history || finding.remedy != Finding::Remedy::kCompaction) return;
  const bool is_rewritten = key != nullptr && key->at("writesPerSecond") > 0;
  AdviseCompaction(
      is_rewritten ? "Stop the client that rewrites that key, which `pintle top` shows, and compact"
                   : "Compact",
      finding);
}

// 0: the row has no valid ID.
uint64_t IdOfRow(const json& member) {
  uint64_t id = 0;
  return absl::SimpleHexAtoi(member.at("id").get<std::string>(), &id) ? id : 0;
}

void ExplainSpace(const json& top, Finding& finding) {
  if (finding.kind == kinds::kDiskFull || finding.kind == kinds::kDiskNearlyFull) {
    const json& members = top.at("members");
    const auto member = std::ranges::find(members, finding.subject.member_id, IdOfRow);
    if (member == members.end() || member->value("diskBytes", json()).is_null()) return;
    const bool is_ours =
        member->at("diskBytes").get<double>() > member->at("diskCapacityBytes").get<double>() / 2;
    absl::StrAppend(&finding.text, is_ours ? "; " : "; other files fill it: ", "Pintle takes ",
                    BytesAt(*member, "diskBytes"), " of its ",
                    BytesAt(*member, "diskCapacityBytes"));
    if (!is_ours) return;
  }
  if (!top.at("store").is_null()) ExplainStore(top.at("store"), finding);
}

std::string DelayAdvice(const std::string& cause) {
  if (cause.starts_with("webhook") || cause.starts_with("aggregated API"))
    return "Check the server behind it.";
  if (cause == "KMS") return "Check the KMS plugin, and the service behind it.";
  if (cause == "authentication") return "Check the token webhook or the OIDC issuer.";
  if (cause == "password check") return "Have clients reuse their tokens, or lower bcrypt-cost.";
  if (cause == "quorum") return "Check the members' disks, and the network between them.";
  if (cause == "disk") return "Use a faster disk, or move other workloads off it.";
  return "`pintle top` shows the busiest clients, and the slowest requests.";
}

// Empty: it is not slow.
std::string WhyDiskIsSlow(const json& member) {
  const int64_t syncs = member.value("walSyncs", 0);
  const double median = syncs == 0 ? 0 : member.at("walSyncP50Seconds").get<double>();
  if (median > (syncs < kLeastSyncs ? kVerySlowSyncSeconds / 2 : kSlowSyncSeconds))
    return absl::StrFormat("a WAL sync takes about %.0f ms", median * 1e3);
  const double pending = member.value("pendingWalSyncSeconds", 0.0);
  if (pending <= kVerySlowSyncSeconds) return "";
  return absl::StrFormat("a WAL sync has been pending for %.0f s", pending);
}

void AddLatencyFindings(const json& top, std::vector<Finding>& findings) {
  std::set<std::string> slow_disks;
  for (const json& member : top.at("members")) {
    const std::string why = WhyDiskIsSlow(member);
    if (why.empty()) continue;
    const Subject subject{member.at("name").get<std::string>(), IdOfRow(member)};
    slow_disks.insert(subject.name);
    const auto hangs = [&](const Finding& each) {
      return each.IsAbout(kinds::kDiskHangs, subject.member_id);
    };
    if (std::ranges::none_of(findings, hangs))
      findings.push_back(Warning(kinds::kDiskSlow,
                                 absl::StrCat("the disk of ", subject.name, " is slow: ", why),
                                 DelayAdvice("disk"), subject));
  }
  struct Delay {
    std::set<std::string> members;
    int64_t count = 0;
    double longest = 0;
  };
  std::map<std::string, Delay> by_cause;
  for (const json& row : top.at("delays")) {
    const auto cause = row.at("cause").get<std::string>();
    const auto member = row.at("member").get<std::string>();
    if (cause == "disk" && slow_disks.contains(member)) continue;
    Delay& delay = by_cause[cause];
    delay.members.insert(member);
    delay.count += row.at("count").get<int64_t>();
    delay.longest = std::max(delay.longest, row.at("longestSeconds").get<double>());
  }
  for (const auto& [cause, delay] : by_cause) {
    findings.push_back(
        Warning(kinds::kRequestsDelayed,
                absl::StrFormat("%s has delayed %d requests to %s by up to %.1f s",
                                cause == "authentication" ? cause : "the " + cause, delay.count,
                                absl::StrJoin(delay.members, ", "), delay.longest),
                DelayAdvice(cause), {cause}));
  }
}

}  // namespace

void AddCauses(const json& top, std::vector<Finding>& findings) {
  try {
    for (Finding& finding : findings) {
      if (finding.kind.is_about_space() && finding.kind != kinds::kBudgetNearlyFull &&
          finding.remedy != Finding::Remedy::kDisarm)
        ExplainSpace(top, finding);
    }
    AddLatencyFindings(top, findings);
  } catch (const json::exception&) {
    return;
  }
}

void AdviseCompaction(const char* how, Finding& finding) {
  finding.remedy = Finding::Remedy::kCompaction;
  finding.advice = absl::StrCat(
      how, finding.kind == kinds::kStoreFull
               ? ", raise quota-backend-bytes or free disk space, then run `etcdctl alarm disarm`."
               : ", or raise quota-backend-bytes.");
}

json FindingsJson(const std::vector<Finding>& findings) {
  json all = json::array();
  for (const Finding& finding : findings) {
    all.push_back({{"severity", finding.is_problem() ? "problem" : "warning"},
                   {"topic", finding.kind.topic},
                   {"kind", finding.kind.name},
                   {"subject", finding.subject.name.empty() ? json() : json(finding.subject.name)},
                   {"message", finding.text},
                   {"advice", finding.advice}});
  }
  return all;
}

}  // namespace pintle::server::health
