// UnknownAuthors: counts the changes of a window that --by cannot select, because their authors
// were not recorded, or are hidden behind a kube-apiserver. It agrees with `pintle history`.
// Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/reader/change_source.h"
#include "server/undo/history/change_author.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/plan/undo_request.h"

namespace pintle::server::undo {

class UnknownAuthors {
 public:
  // `decoder` is null for plain keys.
  UnknownAuthors(const ObjectKeys& keys, const ObjectDecoder* decoder)
      : keys_(keys), decoder_(decoder) {}

  // In order.
  void Add(const archive::Change& change, const ChangeAuthor& author);
  // `after`: the revision before the window.
  absl::StatusOr<int64_t> Count(const archive::ChangeSource& source, int64_t after) const;

 private:
  // Through the etcd port. Its version tells whether the client was an API server.
  struct Deletion {
    std::string key;
    bool is_version_known = false;
    bool is_foreign = false;
  };

  const ObjectKeys& keys_;
  const ObjectDecoder* const decoder_;
  int64_t count_ = 0;
  std::map<std::string, bool, std::less<>> is_foreign_;  // by key, for those written in the window
  std::map<int64_t, Deletion> deletions_;  // by revision, of the requests that delete only one key
};

std::string UnknownAuthorsWarning(const UndoRequest& request, int64_t count);

}  // namespace pintle::server::undo
