// ObjectText: stored objects as JSON text, in the form that a client asked for: whole, as metadata
// or as a row of a table. What is not JSON on the wire is made of that text (list_body.h,
// event_frame.h). Immutable; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "kv/types.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/media.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

class ObjectText {
 public:
  // `now`: for the ages in a table. Both outlive this.
  ObjectText(const Resource& resource, const ResponseForm& form, absl::Time now);

  // As one of a list.
  Result<Done> AppendItem(const kv::KeyValueView& pair, std::string& out) const;
  // What follows AppendListItemHead in the same, where it stands in the pair's value; else nothing.
  std::string_view RestOfItem(const kv::KeyValueView& pair) const {
    const bool has_plain_head = form_.transform == Transform::kNone && resource_.shape == nullptr;
    return has_plain_head ? cut_.Rest(pair) : std::string_view();
  }
  // As it stands in an event: with kind and apiVersion, in a table of its own. `first`: of a watch,
  // which tells the columns once.
  Result<Done> AppendAlone(const kv::KeyValueView& pair, bool first, std::string& out) const;

 private:
  Result<Done> AppendMetadata(const kv::KeyValueView& pair, std::string& out) const;
  Result<Done> AppendRow(const kv::KeyValueView& pair, std::string& out) const;

  const Resource& resource_;
  const ResponseForm& form_;
  const absl::Time now_;
  const StoredCut cut_;
  JsonProjection cell_part_;  // Resource::row_reads
};

}  // namespace pintle::server::kube
