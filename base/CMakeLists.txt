pintle_library(pintle_base
  SOURCES address.cc bounded_json.cc byte_codec.cc edit_distance.cc go_duration.cc hash64.cc human_units.cc log.cc percent.cc
    shared_bytes.cc small_file.cc system_cas.cc subprocess.cc text_file.cc timers.cc
  DEPS absl::status absl::statusor absl::strings absl::any_invocable absl::time pintle_xxhash fmt::fmt
    nlohmann_json::nlohmann_json
  PRIVATE_DEPS absl::int128 spdlog::spdlog)
# Apart from pintle_base, so that the installed client library needs no ISA-L.
pintle_library(pintle_crc32c SOURCES crc32c.cc PRIVATE_DEPS PkgConfig::ISAL)
# Likewise for RE2.
pintle_library(pintle_visible_text COLD shell_word.cc visible_text.cc PRIVATE_DEPS absl::strings PkgConfig::RE2)
add_subdirectory(crypto)
