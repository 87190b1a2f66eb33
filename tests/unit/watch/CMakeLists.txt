find_package(Threads REQUIRED)
pintle_test(watch_test
  SOURCES hub_test.cc model_test.cc range_index_test.cc
  THREADED catch_up_test.cc threads_test.cc
  DEPS pintle_watch pintle_proto Threads::Threads
  LABELS short store)
