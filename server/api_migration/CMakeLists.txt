pintle_sources(pintle_server
  COLD
    api_check.cc
    api_server.cc
    api_switch.cc
    kubeadm_config.cc
    kubeadm_manifests.cc
    stored_objects.cc)
