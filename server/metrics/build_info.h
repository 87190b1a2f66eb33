// The release and commit that this binary was built from. server/kube/CMakeLists.txt generates the
// definitions. Any thread.
#pragma once

namespace pintle::server::metrics {

const char* Release();  // "1.0.0"
const char* Commit();   // 40 hexadecimal digits; zeros for a build outside a checkout

}  // namespace pintle::server::metrics
