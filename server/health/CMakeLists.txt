pintle_sources(pintle_server
  COLD
    agreement.cc
    diagnosis.cc
    member_facts.cc
    survey.cc)
