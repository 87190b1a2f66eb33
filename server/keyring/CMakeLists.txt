pintle_sources(pintle_server
  COLD
    join_objects.cc
    keyring.cc
    member_addresses.cc
    member_certificates.cc
    rotation.cc)
