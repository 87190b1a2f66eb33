pintle_sources(pintle_server
  COLD
    apiserver_program.cc
    assets.cc
    controllers_process.cc
    etcd_program.cc
    files.cc
    handover.cc)
