# The transport: HTTP/1.1, HTTP/2 and gRPC, both ends. Asio and nghttp2 stay inside (private headers only).
pintle_library(pintle_net
  SOURCES
    client/endpoint.cc
    client/grpc_client.cc
    client/grpc_client_session.cc
    client/http1_client_session.cc
    client/http_client.cc
    client/http_pool.cc
    client/proxy_tunnel.cc
    connection.cc
    grpc/grpc_compression.cc
    grpc/grpc_framing.cc
    grpc/grpc_server_call.cc
    grpc/grpc_stats.cc
    http/http1_exchange.cc
    http/http1_parser.cc
    http/http1_session.cc
    http/http_text.cc
    http/inflate.cc
    http/websocket.cc
    http2/connection.cc
    http2/exchange.cc
    http2/frames.cc
    http2/header_blocks.cc
    http2/hpack_decoder.cc
    http2/huffman.cc
    http2/session.cc
    io/asio_impl.cc
    io/backlog.cc
    io/budget.cc
    io/byte_queue.cc
    io/cpu_meter.cc
    io/dial.cc
    io/edge_wait.cc
    io/event_loop.cc
    io/guarded_executor.cc
    io/listen.cc
    io/lookup.cc
    io/poller.cc
    io/unidentified.cc
    io/upload_queue.cc
    io/uploads.cc
    io_threads.cc
    server.cc
    server_session.cc
    tls/blocking_handshake.cc
    tls/certificates.cc
    tls/client_chain.cc
    tls/handshake_queue.cc
    tls/memory_file.cc
    tls/private_file.cc
    tls/saved_certificate.cc
    tls/tls_checks.cc
    tls/tls_material.cc
    tls/tls_policy.cc
    tls/tls_self_signed.cc
    tls/tls_session.cc
  DEPS pintle_base absl::status absl::statusor absl::any_invocable absl::time
  PRIVATE_DEPS pintle_asio PkgConfig::NGHTTP2 OpenSSL::SSL ZLIB::ZLIB
    absl::flat_hash_map absl::inlined_vector absl::strings absl::core_headers
    absl::flat_hash_set absl::function_ref)

pintle_library(pintle_net_http2_client
  SOURCES client/http2_client.cc
  DEPS pintle_net
  PRIVATE_DEPS pintle_asio OpenSSL::SSL absl::flat_hash_map absl::inlined_vector)
