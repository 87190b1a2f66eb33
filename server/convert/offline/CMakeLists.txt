pintle_sources(pintle_etcd COLD stopped_member.cc)
