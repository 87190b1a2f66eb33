# The tests of a source directory have its path here.
add_subdirectory(base)
add_subdirectory(object)
add_subdirectory(raft)
add_subdirectory(kv)
add_subdirectory(watch)
add_subdirectory(net)
add_subdirectory(server)
add_subdirectory(client)
