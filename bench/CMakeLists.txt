pintle_library(pintle_bench_load
  SOURCES load/histogram.cc load/messages.cc load/process_stats.cc load/runner.cc load/scripts.cc load/trouble.cc
  DEPS pintle_base pintle_net absl::time absl::str_format)
pintle_program(pintle-bench SOURCES load/main.cc DEPS pintle_bench_load CLI11::CLI11)
pintle_program(pintle-fleet
  SOURCES kubelets/api_client.cc kubelets/fleet.cc kubelets/full_workload.cc kubelets/main.cc kubelets/objects.cc
    kubelets/http2_client.cc kubelets/phases.cc kubelets/reflector.cc kubelets/tally.cc
  DEPS pintle_bench_load pintle_object pintle_asio absl::flat_hash_map absl::inlined_vector absl::strings CLI11::CLI11)
pintle_program(put-floor SOURCES floor/put_floor.cc DEPS pintle_bench_load CLI11::CLI11)

if(benchmark_FOUND)
  add_subdirectory(micro)
endif()
