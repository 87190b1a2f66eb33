// The stored values of custom resources that today's schema is known to leave as they are, so that
// they can be served without decoding. It goes by their bytes: a revision proves nothing, since
// anything can be written through the etcd port.
//
// One table of fixed size for the process, which may forget. Threads: any.
#pragma once

#include <string_view>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

bool IsKnownToConform(const Resource& custom, std::string_view value);
void NoteConforming(const Resource& custom, std::string_view value);

}  // namespace pintle::server::kube
