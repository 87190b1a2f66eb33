pintle_sources(pintle_server
  COLD
    api_session.cc
    join_objects.cc
    keyring.cc
    member_addresses.cc
    member_certificates.cc
    rotation.cc)
