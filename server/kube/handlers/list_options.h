// ListOptions: the parameters of list and watch, and which revision they mean
// (kubernetes.io/docs/reference/using-api/api-concepts, "Semantics for get and list").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "object/model/document/selectors.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Where the next chunk of a list begins: opaque to clients, apiserver's own form.
struct ContinueToken {
  int64_t revision = 0;  // -1: whatever is newest
  std::string start;     // key, relative to the kind's prefix

  static ContinueToken At(const Resource& resource, int64_t revision, std::string_view key);
  std::string Encode() const;
  // 400 `invalid continue token: …`.
  static Result<ContinueToken> Parse(std::string_view text);
};

enum class VersionMatch { kUnset, kExact, kNotOlderThan };

struct ListOptions {
  Selection selection;
  int64_t limit = 0;  // 0: none
  std::optional<ContinueToken> token;
  std::optional<int64_t> resource_version;  // unset: most recent
  VersionMatch match = VersionMatch::kUnset;

  // The revision to read at, given a view that is recent enough.
  Result<int64_t> RevisionIn(const StoreView& view) const;
  // What the continue token leaves of `whole`.
  kv::KeyRange RestOf(const Resource& resource, const kv::KeyRange& whole) const;
  // A view of this revision or a later one will do, without a round to the leader; nullopt: only
  // the most recent.
  std::optional<int64_t> least_revision() const;
};

Result<ListOptions> ParseListOptions(const Resource& resource, const QueryParameters& query);

struct WatchOptions {
  Selection selection;
  std::optional<int64_t> resource_version;  // unset: most recent; 0: any
  // Begins with all that is there, at resource_version or later; with bookmarks one says where that
  // ends. Else: with what comes after resource_version, or after now.
  bool initial_state = false;
  bool bookmarks = false;
  int64_t timeout_seconds = 0;  // 0: the server's choice
};
Result<WatchOptions> ParseWatchOptions(const Resource& resource, const QueryParameters& query);

// What the selection leaves to be looked at: one key where it has a name in a known place, as with
// kubectl's wait and delete. That it then says no more, so that nothing need be decoded for it.
kv::KeyRange TakeRange(const RequestInfo& info, Selection& selection);

// `resourceVersion`: empty is nullopt; 400 when it is no number.
Result<std::optional<int64_t>> ParseResourceVersion(const QueryParameters& query);

// The metadata of a list at `revision`. `rest`: the keys after its limit; null: there are none.
Json ListMetadata(const Call& call, const ListOptions& options, int64_t revision,
                  const kv::KeyRange* rest);

}  // namespace pintle::server::kube
