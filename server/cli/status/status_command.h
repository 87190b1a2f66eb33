// `pintle status`: the state of the cluster and of this machine's member, with advice.
#pragma once

namespace pintle::server::cli {

int StatusMain(int argc, char** argv);

}  // namespace pintle::server::cli
