add_subdirectory(upgrade)
add_subdirectory(package)
