add_subdirectory(backup)
add_subdirectory(conversion)
add_subdirectory(offline)
add_subdirectory(takeover)
