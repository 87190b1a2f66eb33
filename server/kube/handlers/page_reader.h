// PageReader: the objects that a request selects, page by page, in the request's version. Lists,
// the initial events of watches and deletecollection all read through it.
// Thread: the exchange's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "object/model/document/selectors.h"
#include "server/kube/handlers/call.h"
#include "server/kube/selection/matcher.h"
#include "server/kube/selection/selected_page.h"

namespace pintle::server::kube {

class PageReader {
 public:
  struct Request {
    kv::KeyRange range;
    int64_t revision = 0;
    int64_t max_read = 0;        // objects that are read from the store
    int64_t wanted = INT64_MAX;  // matches
    FindCached find_cached{};    // null: every object is read
  };
  using Finished = absl::AnyInvocable<void(Result<SelectedPage>)>;

  PageReader(CallPtr call, const Selection& selection);

  const Matcher& matcher() const { return matcher_; }
  // Selected or not. Counted once, in the first range that is given.
  int64_t ObjectsIn(const kv::KeyRange& range);

  // A page may be empty without being the last. `done` is called now or later, and must keep this
  // reader alive.
  void Read(Request request, Finished done);

 private:
  void ReadOnce(Request request, Finished done);
  void Scan(const Request& request, Finished done);
  void ConvertAndNarrow(Result<SelectedPage> page, int64_t wanted, Finished done);

  const CallPtr call_;
  const Matcher matcher_;
  std::optional<int64_t> objects_;  // in the first request's range
};

}  // namespace pintle::server::kube
