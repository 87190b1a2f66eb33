// pintle certs, pintle kubeconfig, pintle web-ui: what members, etcd's clients, users of the API
// and their browsers show. Each ends with the exit status: 0 done, 1 failed, 2 usage.
#pragma once

namespace pintle::server::cli {

int CertsMain(int argc, char** argv);
int KubeconfigMain(int argc, char** argv);
int PageMain(int argc, char** argv);

}  // namespace pintle::server::cli
