pintle_test(net_tests
  THREADED
    client/endpoint_test.cc
    client/grpc_client_test.cc
    client/http_client_test.cc
    client/http_pool_test.cc
    client/tls_client_test.cc
    grpc/framing_test.cc
    grpc/grpc_compression_test.cc
    grpc/grpc_server_test.cc
    http/http1_parser_test.cc
    http/http1_session_test.cc
    http/websocket_test.cc
    http2/header_blocks_test.cc
    http2/http2_connection_test.cc
    http2/http2_session_test.cc
    io/backlog_test.cc
    io/connection_bound_test.cc
    io/event_loop_test.cc
    io/guarded_executor_test.cc
    io/keepalive_test.cc
    io/listen_test.cc
    io/room_test.cc
    io/uploads_test.cc
    server_test.cc
    streamed_body_test.cc
    test_support.cc
    tls/handshake_queue_test.cc
    tls/tls_test.cc
    tls_support.cc
  DEPS pintle_net pintle_base pintle_asio PkgConfig::NGHTTP2 OpenSSL::SSL ZLIB::ZLIB
    absl::flat_hash_map absl::inlined_vector absl::function_ref
  TIMEOUT 180)
