# The files of an installation, for `cmake --install` on any system and for deploy/package.
# The C++ client library is a separate component (InstallClient.cmake).
set(from ${CMAKE_SOURCE_DIR}/deploy/install)
install(TARGETS pintle RUNTIME DESTINATION bin)
if(TARGET pintle-bench)
  install(TARGETS pintle-bench RUNTIME DESTINATION bin OPTIONAL)
endif()
install(PROGRAMS ${from}/backup DESTINATION libexec/pintle)
install(FILES LICENSE DESTINATION share/doc/pintle)

# Units depend on the prefix, manual pages on the program's --help, and the documentation's links on what is installed, so
# these are generated at install time.
set(made ${CMAKE_BINARY_DIR}/install)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
install(CODE "
  set(from \"${from}\")
  set(made \"${made}\")
  file(REMOVE_RECURSE \"${made}\")
  include(\"${CMAKE_CURRENT_LIST_DIR}/InstallUnits.cmake\")
  execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${from}/manual.py\" \"$<TARGET_FILE:pintle>\" \"${made}\"
    COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${from}/documentation.py\" \"${made}/share\" COMMAND_ERROR_IS_FATAL ANY)")
install(DIRECTORY ${made}/share/ DESTINATION share)
install(DIRECTORY ${made}/system DESTINATION lib/systemd)
install(DIRECTORY ${made}/man1 DESTINATION share/man)
install(FILES ${made}/bash/pintle DESTINATION share/bash-completion/completions)
install(FILES ${made}/zsh/_pintle DESTINATION share/zsh/site-functions)
install(FILES ${made}/fish/pintle.fish DESTINATION share/fish/vendor_completions.d)
