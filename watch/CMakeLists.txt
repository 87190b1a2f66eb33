pintle_library(pintle_watch
  SOURCES catch_up.cc event_window.cc hub.cc inbox.cc large_revision.cc previous_values.cc subscription.cc
  DEPS pintle_base pintle_kv absl::flat_hash_map absl::function_ref absl::status absl::statusor)
