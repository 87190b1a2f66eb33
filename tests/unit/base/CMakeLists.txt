pintle_test(base_test
  SOURCES crc32c_test.cc bounded_json_test.cc byte_codec_test.cc go_bool_test.cc percent_test.cc readers_test.cc
    shell_word_test.cc strong_int_test.cc subprocess_test.cc system_cas_test.cc timers_test.cc ubsan_test.cc
  THREADED shared_memory_test.cc
  DEPS pintle_base pintle_crc32c pintle_visible_text
  LABELS short store)
add_subdirectory(crypto)
