// The stored values of custom resources that today's schema is known to leave as they are, so that
// they can be served without decoding. It goes by their bytes: a revision proves nothing, since
// anything can be written through the etcd port.
//
// One table of fixed size for the process, which may forget. Threads: any.
#pragma once

#include <string_view>

#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

bool IsKnownToConform(const Resource& custom, std::string_view value);
void NoteConforming(const Resource& custom, std::string_view value);

// Whether the object has known only this schema, and so needs neither pruning nor defaults. One
// that is older than its CRD was left behind by another. False for a built-in kind.
bool HasKnownOneSchema(const Resource& resource, int64_t create_revision);

}  // namespace pintle::server::kube
