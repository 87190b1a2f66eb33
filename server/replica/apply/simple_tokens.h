// SimpleTokens: etcd's simple tokens, whose they are and until when.
//
// A token is issued by an Authenticate entry, so that every member knows it from the same place in
// the log on; how long it lives, counted from its last use, each member measures for itself. Kept
// in memory only: after a restart its owner asks for a new one.
// Threads: any; Use shares no lock with other readers. Limit: kMostTokens, then about the first to
// run out goes.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "base/read_mostly.h"

namespace pintle::server::replica {

class SimpleTokens {
 public:
  static constexpr size_t kMostTokens = 100'000;

  explicit SimpleTokens(absl::Duration time_to_live) : time_to_live_(time_to_live) {}

  void Issue(std::string token, std::string user, absl::Time now);
  // Whose it is; it begins to live anew.
  std::optional<std::string> Use(std::string_view token, absl::Time now);
  void DropUser(std::string_view user);
  void DropAll();
  size_t size() const;

 private:
  struct Token {
    Token(std::string its_text, std::string its_user, int64_t until)
        : text(std::move(its_text)), user(std::move(its_user)), until_ns(until), listed_ns(until) {}

    const std::string text;
    const std::string user;
    mutable std::atomic<int64_t> until_ns;
    int64_t listed_ns;  // until_ns when it went to the end of the list
  };
  struct Table {
    void DropOld(int64_t now_ns);
    void Drop(std::list<Token>::iterator token);

    std::list<Token> tokens;
    absl::flat_hash_map<std::string_view, std::list<Token>::iterator> by_text;
  };

  const absl::Duration time_to_live_;
  base::ReadMostly<Table> table_;
};

}  // namespace pintle::server::replica
