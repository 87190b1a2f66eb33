pintle_sources(pintle_server
  COLD
    audit_file.cc
    journal_sink.cc
    log_rotation.cc
    logging.cc
    rotating_file.cc)
