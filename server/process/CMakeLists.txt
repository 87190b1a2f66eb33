add_subdirectory(webui)
add_subdirectory(keyring)
add_subdirectory(config)
add_subdirectory(logging)
add_subdirectory(startup)
add_subdirectory(api)
pintle_sources(pintle_process
  COLD certificate_metrics.cc member_token_gate.cc own_facts.cc planned_stop.cc process_host.cc)
