// Examines every Kubernetes object in a store, before the API server changes. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/health/finding.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::cli {

class ObjectSurvey {
 public:
  enum class Reader { kPintle, kOlderApiServer };

  // `encryption` may be null.
  ObjectSurvey(Reader reader, kube::Encryption::RulesPtr encryption)
      : reader_(reader), encryption_(std::move(encryption)) {}

  absl::Status Read(Client& client);
  // A file in etcd's format.
  absl::Status Read(const std::string& database);

  bool is_kubernetes() const { return values_ > 0; }
  int64_t values() const { return values_; }
  // What that reader cannot use as it is.
  std::vector<health::Finding> Findings() const;

 private:
  void Examine(const std::string& key, std::string_view stored);
  void ExamineForPintle(const std::string& key, std::string_view value);
  void Add(health::Finding::Level level, const std::string& key, const std::string& text);

  const Reader reader_;
  const kube::Encryption::RulesPtr encryption_;
  int64_t values_ = 0;
  bool has_sealed_ = false;
  std::map<std::string, health::Finding> findings_;  // by key
};

}  // namespace pintle::server::cli
