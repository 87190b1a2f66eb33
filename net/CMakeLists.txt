# The transport: HTTP/1.1, HTTP/2 and gRPC, both ends. Asio, nghttp2 and llhttp stay inside (private headers only).
pintle_library(pintle_net
  SOURCES
    backlog.cc
    byte_queue.cc
    certificates.cc
    connection.cc
    dial.cc
    endpoint.cc
    event_loop.cc
    grpc_client.cc
    grpc_client_session.cc
    grpc_compression.cc
    grpc_framing.cc
    grpc_server_call.cc
    grpc_stats.cc
    http1_client_session.cc
    http1_exchange.cc
    http1_session.cc
    http2/connection.cc
    http2/exchange.cc
    http2/frames.cc
    http2/header_blocks.cc
    http2/session.cc
    http_client.cc
    http_text.cc
    io_threads.cc
    listen.cc
    memory_file.cc
    percent.cc
    private_file.cc
    server.cc
    server_session.cc
    tls_checks.cc
    tls_material.cc
    tls_policy.cc
    tls_self_signed.cc
    tls_session.cc
    websocket.cc
    guarded_executor.cc
  DEPS pintle_base absl::status absl::statusor absl::any_invocable absl::time
  PRIVATE_DEPS pintle_asio pintle_llhttp PkgConfig::NGHTTP2 OpenSSL::SSL ZLIB::ZLIB
    absl::flat_hash_map absl::inlined_vector absl::strings absl::core_headers
    absl::flat_hash_set absl::function_ref spdlog::spdlog)
