pintle_sources(pintle_process
  COLD
    journal_sink.cc
    log_rotation.cc
    logging.cc
    rotating_file.cc)
