pintle_test(keyring_test SOURCES keyring_test.cc DEPS pintle_server)
