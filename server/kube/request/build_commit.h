// The release and commit that this binary was built from, as "pintle-1.0.0+<40 hex digits>".
// server/kube/CMakeLists.txt generates the definition.
#pragma once

namespace pintle::server::kube {

const char* BuildCommit();

}  // namespace pintle::server::kube
