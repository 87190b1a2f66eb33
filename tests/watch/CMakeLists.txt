find_package(Threads REQUIRED)
pintle_test(watch_test
  SOURCES hub_test.cc model_test.cc range_index_test.cc
  THREADED threads_test.cc
  DEPS pintle_watch pintle_proto Threads::Threads)
