# `pintle envtest`: the two programs that controller-runtime's envtest starts.
pintle_library(pintle_server_envtest
  SOURCES apiserver_flags.cc apiserver_program.cc assets.cc controllers_process.cc envtest_main.cc
    etcd_program.cc files.cc handover.cc
  DEPS pintle_server_config
  PRIVATE_DEPS pintle_client_controllers CLI11::CLI11)
