// Translates kube-apiserver's command line into a member's settings, for --api-flags-from and for
// envtest. No flag is dropped silently (apiserver_flag_table.h). Errors: INVALID_ARGUMENT, with the
// flag's name.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"

namespace pintle::server {

struct ApiServerFlags {
  // A member gets kube-apiserver's defaults, and a test suite gets Pintle's.
  enum class Use { kMember, kEnvtest, kEnvtestWithControllers };
  using Check = std::function<absl::Status(const std::string& name, const std::string& value)>;

  static absl::StatusOr<ApiServerFlags> Parse(const std::vector<std::string>& arguments, Use use);
  // For a member, from a file as in apiserver_file.h.
  static absl::StatusOr<ApiServerFlags> Read(const std::string& path,
                                             const std::map<std::string, std::string>& variables);

  bool wants_help() const { return values.contains("help") || values.contains("h"); }
  // The servers of --etcd-servers, then those of each override that is not for Events.
  std::vector<std::vector<std::string>> Stores() const;
  std::vector<std::string> EventStore() const;
  absl::Status ApplyTo(Config& config) const;
  // An upgrade keeps an installed pintle.yaml, whose packaged limit would delete the audit files
  // that these flags keep. Nothing tells that line from an operator's, so it stops the start.
  absl::Status CheckKeepsAuditFiles(const Config& config) const;

  Use use = Use::kMember;
  std::map<std::string, std::string> values;
  std::map<std::string, std::string> host_paths{};  // apiserver_file.h
  // Rejects a value here that would otherwise stop the API's start, so that envtest can go on
  // without an optional flag. May be null.
  Check check{};
};

}  // namespace pintle::server
