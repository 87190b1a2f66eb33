# Runs at install time (Install.cmake): generates the systemd units of ${from} in ${made}, and installs the configuration file.
set(prefix "${CMAKE_INSTALL_PREFIX}")
set(program "${prefix}/bin/pintle")
set(config_dir "${prefix}/etc/pintle")
if(prefix STREQUAL "/usr")
  set(config_dir /etc/pintle)
endif()

foreach(fragment sandbox controller)  # settings that several units share; the second includes the first
  file(READ "${from}/systemd/${fragment}.conf" text)
  string(CONFIGURE "${text}" text @ONLY)
  string(STRIP "${text}" ${fragment})
endforeach()
file(GLOB templates "${from}/systemd/*.in")
foreach(template ${templates})
  cmake_path(GET template STEM LAST_ONLY unit)
  configure_file("${template}" "${made}/system/${unit}" @ONLY)
endforeach()

if(NOT EXISTS "$ENV{DESTDIR}${config_dir}/pintle.yaml")  # keep the operator's changes
  file(INSTALL "${from}/pintle.yaml" DESTINATION "${config_dir}")
endif()
