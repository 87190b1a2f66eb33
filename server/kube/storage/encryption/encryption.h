// Encryption: which kinds are stored encrypted, and with which keys, as an EncryptionConfiguration
// of kube-apiserver says (kubernetes.io/docs/tasks/administer-cluster/encrypt-data).
//
// The configuration can be replaced while requests are served; each read and each write rests on
// one of them. Owner: whoever reads the file, and the façade. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/guarded.h"
#include "server/kube/request/config_object.h"
#include "server/kube/storage/encryption/kms_plugin.h"
#include "server/kube/storage/encryption/transformations.h"
#include "server/kube/storage/encryption/value_keys.h"

namespace pintle::server::kube {

struct GroupResource {
  std::string group;     // "" for core; "*": any
  std::string resource;  // "secrets"; "*": any
  friend auto operator<=>(const GroupResource&, const GroupResource&) = default;
};

// The part of `key` that all objects of its resource share, as in "/registry/pods/". Empty for what
// belongs to no resource, which kube-apiserver never encrypts.
std::string_view ResourcePrefixOf(std::string_view key);
GroupResource ResourceAt(std::string_view key);  // likewise

class EncryptionRules {
 public:
  // YAML or JSON. INVALID_ARGUMENT, UNIMPLEMENTED: one line that names the field; no secrets.
  // `kms` gets the plugins that it names; `host_paths` is for their sockets. encryption_config.cc.
  static absl::StatusOr<EncryptionRules> Parse(
      std::string_view text, std::shared_ptr<KmsPlugins> kms = std::make_shared<KmsPlugins>(),
      const HostPaths& host_paths = {});

  // For what is stored at `key`, or in a range that begins there. Null: it is stored as it is.
  const ValueKeys* For(std::string_view key) const;
  // By resource, as the file names it.
  std::map<std::string, std::vector<std::string>> KeyIds() const;
  // For commands: as ValueKeys::Open, but blocks while a KMS plugin is asked.
  absl::StatusOr<ValueKeys::Opened> OpenBlocking(const ValueKeys& keys, std::string_view stored,
                                                 std::string_view place) const;

  const std::shared_ptr<KmsPlugins>& kms() const { return kms_; }
  const std::vector<KmsPlugin*>& kms_plugins() const { return kms_plugins_; }  // that it names

 private:
  friend class Encryption;

  std::shared_ptr<KmsPlugins> kms_;
  std::vector<KmsPlugin*> kms_plugins_;
  std::map<GroupResource, ValueKeys> keys_;
};

class Encryption {
 public:
  using RulesPtr = std::shared_ptr<const EncryptionRules>;

  explicit Encryption(EncryptionRules rules);

  KmsPlugins& kms() const { return *kms_; }
  Transformations& transformations() const { return *transformations_; }
  // `rules` must have been parsed with the same KmsPlugins, if it names any.
  void Replace(EncryptionRules rules);
  RulesPtr rules() const {
    return rules_.With([](const RulesPtr& rules) { return rules; });
  }
  // Rises after each Replace, which may have taken a key away.
  uint64_t version() const { return version_; }

 private:
  RulesPtr Counted(EncryptionRules rules) const;

  const std::shared_ptr<Transformations> transformations_ = std::make_shared<Transformations>();
  const std::shared_ptr<KmsPlugins> kms_;
  kv::Guarded<RulesPtr> rules_;
  std::atomic<uint64_t> version_ = 0;
};

}  // namespace pintle::server::kube
