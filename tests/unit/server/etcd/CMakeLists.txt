pintle_test(etcd_test
  SOURCES apiserver_test.cc auth_jwt_test.cc downgrade_test.cc election_service_test.cc gateway_test.cc http_endpoints_test.cc kv_service_test.cc
    lease_service_test.cc lock_service_test.cc other_services_test.cc pprof_test.cc range_stream_test.cc snapshot_service_test.cc watch_service_test.cc
  THREADED auth_service_test.cc
  DEPS pintle_etcd OpenSSL::Crypto)
