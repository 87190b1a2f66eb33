pintle_sources(pintle_server
  COLD api_access.cc api_options.cc audit_file.cc embedded_api.cc encryption_file.cc reloader.cc)
