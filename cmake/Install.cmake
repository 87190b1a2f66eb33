# What an installed Pintle consists of: the one list, for `cmake --install` on any system and for deploy/package.
# The C++ client library is a component of its own (InstallClient.cmake).
install(TARGETS pintle RUNTIME DESTINATION bin)
file(GLOB manual ${PROJECT_SOURCE_DIR}/docs/*.md)
install(FILES LICENSE ${manual} DESTINATION share/doc/pintle)

# What depends on the prefix or on the program's own words is made when it is installed.
set(from ${CMAKE_SOURCE_DIR}/deploy/install)
set(made ${CMAKE_BINARY_DIR}/install)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
install(CODE "
  set(program \"\${CMAKE_INSTALL_PREFIX}/bin/pintle\")
  set(settings \"\${CMAKE_INSTALL_PREFIX}/etc/pintle/pintle.yaml\")
  if(CMAKE_INSTALL_PREFIX STREQUAL \"/usr\")
    set(settings /etc/pintle/pintle.yaml)
  endif()
  file(REMOVE_RECURSE \"${made}\")
  configure_file(\"${from}/pintle.service.in\" \"${made}/pintle.service\" @ONLY)
  execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${from}/manual.py\" \"$<TARGET_FILE:pintle>\" \"${made}\"
    COMMAND_ERROR_IS_FATAL ANY)
  if(NOT EXISTS \"\$ENV{DESTDIR}\${settings}\")  # what the operator changed stays
    cmake_path(GET settings PARENT_PATH folder)
    file(INSTALL \"${from}/pintle.yaml\" DESTINATION \"\${folder}\")
  endif()")
install(FILES ${made}/pintle.service DESTINATION lib/systemd/system)
install(DIRECTORY ${made}/man1 DESTINATION share/man)
install(FILES ${made}/bash/pintle DESTINATION share/bash-completion/completions)
install(FILES ${made}/zsh/_pintle DESTINATION share/zsh/site-functions)
install(FILES ${made}/fish/pintle.fish DESTINATION share/fish/vendor_completions.d)
