pintle_sources(pintle_server
  COLD
    join_objects.cc
    keyring.cc
    kubeconfig.cc
    member_addresses.cc
    member_certificates.cc
    rotation.cc)
