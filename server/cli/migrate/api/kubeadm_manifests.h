// KubeadmManifests: the static pods of a kubeadm control plane machine, as the API server moves
// between kube-apiserver's pod and the member's (docs/decisions/0022-live-migration.md).
//
// Every step can be repeated.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/cli/host/member_process.h"

namespace pintle::server::cli {

class KubeadmManifests {
 public:
  // Nothing unless both the member and kube-apiserver are, or were, kubeadm's static pods.
  static std::optional<KubeadmManifests> Of(const MemberProcess& member);
  // The same, going by the files alone.
  static std::optional<KubeadmManifests> OnThisMachine();

  // Where kube-apiserver's own manifest is at the moment.
  std::string ApiServerFile() const;
  bool MemberServesApi() const;

  // The way in, in this order.
  absl::Status StopApiServer() const;
  absl::Status AddApiToMember() const;
  absl::Status WritePlaceholder() const;
  // The way back.
  absl::Status RemoveApiFromMember() const;
  absl::Status RestoreApiServer() const;

 private:
  explicit KubeadmManifests(std::string member) : member_(std::move(member)) {}

  std::string member_;
};

absl::Status NotKubeadm();
// KubeadmManifests::Of, or that error.
absl::StatusOr<KubeadmManifests> KubeadmManifestsOf(const MemberProcess& member);

}  // namespace pintle::server::cli
