#include "server/cli/migrate/etcd/etcd_state.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace pintle::server::cli {
namespace {

health::Finding EtcdVersionFinding(const std::string& version) {
  const std::string series = version.substr(0, version.find('.', 2) + 1);
  const bool known = series.size() == 4 && series >= "3.4." && series <= "3.7.";
  return {known ? health::Finding::Level::kOk : health::Finding::Level::kProblem,
          health::kinds::kVersionCheck,
          absl::StrCat("etcd ", version, known ? "" : " is not one of 3.4 to 3.7")};
}

health::Finding EtcdHealthFinding(const std::vector<std::string>& errors) {
  if (errors.empty())
    return {health::Finding::Level::kOk, health::kinds::kHealthCheck,
            "the member has a leader and no alarm"};
  return {health::Finding::Level::kProblem, health::kinds::kHealthCheck,
          absl::StrJoin(errors, "; ")};
}

health::Finding EtcdDiskFinding(const EtcdState& etcd) {
  constexpr int64_t kFixedBytes = int64_t{300} << 20;  // the WAL's segments and the disk reserve
  const int64_t needed = etcd.database_bytes + etcd.used_bytes + kFixedBytes;
  return {
      etcd.free_bytes >= needed ? health::Finding::Level::kOk : health::Finding::Level::kProblem,
      health::kinds::kDiskCheck,
      absl::StrFormat("%d MiB are needed for a snapshot and Pintle's store, and %d MiB are free",
                      needed >> 20, etcd.free_bytes >> 20)};
}

health::Finding EtcdQuotaFinding(const EtcdState& etcd) {
  const bool near = etcd.database_bytes > etcd.quota_bytes / 10 * 9;
  return {near ? health::Finding::Level::kWarning : health::Finding::Level::kOk,
          health::kinds::kQuotaCheck,
          absl::StrFormat("the database has %d of %d MiB%s", etcd.database_bytes >> 20,
                          etcd.quota_bytes >> 20,
                          near ? ", and cannot reuse free pages while the snapshot is taken" : "")};
}

}  // namespace

std::vector<health::Finding> DiagnoseEtcdState(const EtcdState& etcd) {
  std::vector<health::Finding> findings = {EtcdVersionFinding(etcd.version),
                                           EtcdHealthFinding(etcd.errors), EtcdDiskFinding(etcd)};
  if (etcd.quota_bytes > 0) findings.push_back(EtcdQuotaFinding(etcd));
  return findings;
}

}  // namespace pintle::server::cli
