pintle_sources(pintle_server
  COLD
    agreement.cc
    archive_findings.cc
    archive_json.cc
    diagnosis.cc
    member_facts.cc
    survey.cc)
