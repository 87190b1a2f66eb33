#include "server/cli/past/author_roles.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "object/model/document/path.h"
#include "server/kube/storage/stored_decoder.h"

namespace pintle::server::cli {

bool IsComponentUser(std::string_view author) {
  // People and pipelines also use service accounts in kube-system.
  if (author.starts_with("system:serviceaccount:kube-system:")) {
    return author.ends_with("-controller") || author.ends_with("-garbage-collector") ||
           author.ends_with(":root-ca-cert-publisher") ||
           author.ends_with(":persistent-volume-binder") ||
           author.ends_with(":horizontal-pod-autoscaler");
  }
  return author.starts_with("system:kube-") || author.starts_with("system:node:") ||
         author == "system:apiserver" || author == "pintle-controllers";
}

bool IsServiceAccountUser(std::string_view author) {
  return author.starts_with("system:serviceaccount:");
}

AuthorRole AuthorRoles::RoleOf(const ChangeHeader& change) {
  if (change.author.empty()) return AuthorRole::kEither;
  if (IsComponentUser(change.author)) return AuthorRole::kController;
  if (!controllers_.contains(change.author)) ReadLeasesAround(change);
  if (!controllers_.contains(change.author)) return AuthorRole::kPerson;
  return IsServiceAccountUser(change.author) ? AuthorRole::kController : AuthorRole::kEither;
}

bool AuthorRoles::IsApiServer(const ChangeHeader& change) {
  // After a migration, Pintle's users change and delete such objects, but create none.
  if (change.kind == ChangeKind::kCreated) api_servers_.insert(change.author);
  if (!api_servers_.contains(change.author)) ReadLeasesAround(change);
  return api_servers_.contains(change.author);
}

void AuthorRoles::NoteStatusWrite(const std::string& author, const ObjectKey& object) {
  const bool is_evidence = object.CrdName().empty() ? object.resource == "deployments" ||
                                                          object.resource == "replicasets"
                                                    : IsServiceAccountUser(author);
  if (is_evidence) controllers_.insert(author);
}

// People also edit Leases, as to force an election.
bool AuthorRoles::RenewsLease(const archive::Change& write) {
  const auto lease = kube::DecodeValue(write.pair.value);
  if (!lease.ok()) return write.pair.version > 1;  // encrypted
  const std::string time = kube::StringAt(lease->object, {"spec", "renewTime"});
  const auto [last, is_first] = renew_times_.try_emplace(std::string(write.pair.key));
  return std::exchange(last->second, time) != time && !is_first && !time.empty();
}

void AuthorRoles::ReadLeasesAround(const ChangeHeader& change) {
  // Leaders renew theirs every 2 seconds, and kube-apiserver every 10.
  constexpr absl::Duration kReach = absl::Seconds(15);
  constexpr int64_t kReachWithoutTimes = 100;  // in revisions
  if (change.revision <= read_through_) return;
  const auto bound = [&](int sign) {
    return past_.RevisionAt({.time = change.time + sign * kReach})
        .value_or(change.revision + sign * kReachWithoutTimes);
  };
  const std::string leases = keys_.KeyOf({"leases"});
  const std::string of_nodes = keys_.KeyOf({"leases", "kube-node-lease"});
  const std::string of_servers = keys_.KeyOf({"masterleases"});
  const archive::ChangeQuery query{
      .keys =
          [&](std::string_view key) {
            return key.starts_with(of_servers) ||
                   (key.starts_with(leases) && !key.starts_with(of_nodes));
          },
      .after = std::clamp(bound(-1), read_through_, change.revision - 1),
      .through = std::max(change.revision, bound(1))};
  read_through_ = query.through;
  const auto note = [this](const archive::Change& each) {
    if (each.pair.value.starts_with(std::string_view("k8s\0", 4))) {
      api_servers_.emplace(each.author);
    } else if (!each.id.tombstone && RenewsLease(each)) {
      controllers_.emplace(each.author);
    }
    return absl::OkStatus();
  };
  // A damaged file outside the window must not fail the read. The author then counts as a person.
  past_.changes().ReadChanges(query, note).IgnoreError();
}

}  // namespace pintle::server::cli
