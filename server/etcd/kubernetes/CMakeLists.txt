pintle_sources(pintle_kind_filter SOURCES growth_monitor.cc kind_filter.cc roots.cc shrink_monitor.cc)
