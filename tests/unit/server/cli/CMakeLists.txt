pintle_test(cli_test
  SOURCES
    backup_rules_test.cc
    inspect_test.cc
    level_check_test.cc
    machine_findings_test.cc
    membership_rules_test.cc
    migration_rules_test.cc
    recovery_rules_test.cc
    setup_rules_test.cc
    source_rules_test.cc
  DEPS pintle_server)
