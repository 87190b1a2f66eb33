pintle_test(crypto_test SOURCES keys_test.cc sealed_test.cc DEPS pintle_crypto pintle_net)
