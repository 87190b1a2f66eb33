pintle_library(pintle_metrics_page SOURCES page.cc DEPS prometheus-cpp::core)

pintle_library(pintle_server_admin
  SOURCES metrics.cc metrics_network.cc metrics_never.cc metrics_snapshots.cc metrics_store.cc process.cc
  DEPS pintle_base pintle_net pintle_kv pintle_watch pintle_proto pintle_server_etcd pintle_metrics_page)
