// RestartFiles: files that kube-apiserver reloads and a member reads only at its start. A change is
// logged, so that nobody takes it to be in force. Thread: one.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "server/config/api_config.h"

namespace pintle::server {

class RestartFiles {
 public:
  explicit RestartFiles(const ApiConfig& api);

  bool empty() const { return written_.empty(); }
  void WarnOfChanges();

 private:
  std::map<std::string, std::filesystem::file_time_type> written_;
};

}  // namespace pintle::server
