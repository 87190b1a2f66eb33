pintle_test(net_tests THREADED
  SOURCES
    backlog_test.cc
    endpoint_test.cc
    event_loop_test.cc
    framing_test.cc
    grpc_compression_test.cc
    grpc_client_test.cc
    grpc_server_test.cc
    http1_session_test.cc
    http2_connection_test.cc
    http2_session_test.cc
    http_client_test.cc
    keepalive_test.cc
    listen_test.cc
    room_test.cc
    server_test.cc
    test_support.cc
    tls_client_test.cc
    tls_support.cc
    tls_test.cc
    websocket_test.cc
    guarded_executor_test.cc
  DEPS pintle_net pintle_base pintle_asio pintle_llhttp PkgConfig::NGHTTP2 OpenSSL::SSL ZLIB::ZLIB
    absl::flat_hash_map absl::inlined_vector absl::function_ref
  TIMEOUT 180)
