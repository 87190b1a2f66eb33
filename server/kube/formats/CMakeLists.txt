pintle_sources(pintle_kube
  SOURCES
    ip_address.cc
  COLD
    https_url.cc
    string_formats.cc
    times.cc
    url.cc)
