// The commit that this binary was built from; server/kube/CMakeLists.txt generates the definition.
#pragma once

namespace pintle::server::kube {

const char* BuildCommit();

}  // namespace pintle::server::kube
