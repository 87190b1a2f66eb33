// pintle migrate: moves a running etcd member to Pintle.
#pragma once

namespace pintle::server::cli {

int MigrateMain(int argc, char** argv);

}  // namespace pintle::server::cli
