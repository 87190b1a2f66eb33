# The C++ client library (docs/controllers.md), as the component "client": static libraries, headers, find_package(Pintle).

# These become <pintle/NAME.h>. What else they include goes to pintle/internal.
set(public_headers
  client/api_request.h client/cluster_config.h client/event_recorder.h client/informer.h client/informer_set.h client/json.h
  client/kube_client.h client/leader_election.h client/loop.h client/loop_metrics.h client/work_queue.h
  client/controllers/framework/finalizers.h client/controllers/framework/owned_objects.h
  client/controllers/framework/controller.h client/controllers/framework/plan.h client/controllers/framework/run_controllers.h)

function(pintle_installed_name result header)
  if(header IN_LIST public_headers)
    cmake_path(GET header FILENAME name)
    set(${result} pintle/${name} PARENT_SCOPE)
  else()
    set(${result} pintle/internal/${header} PARENT_SCOPE)
  endif()
endfunction()

# Copies the headers with their includes renamed, so that no "client/" or "net/" lands on a user's include path.
function(pintle_install_headers directory)
  set(waiting ${public_headers})
  set(seen ${public_headers})
  while(waiting)
    list(POP_FRONT waiting header)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
    file(READ ${PROJECT_SOURCE_DIR}/${header} text)
    string(REGEX MATCHALL "#include \"(base|client|net|object)/[^\"]+\"" lines "${text}")
    foreach(line ${lines})
      string(REGEX REPLACE ".*\"(.+)\"" "\\1" included "${line}")
      pintle_installed_name(name ${included})
      string(REPLACE "${line}" "#include <${name}>" text "${text}")
      if(NOT included IN_LIST seen)
        list(APPEND seen ${included})
        list(APPEND waiting ${included})
      endif()
    endforeach()
    pintle_installed_name(name ${header})
    file(GENERATE OUTPUT ${directory}/${name} CONTENT "${text}")
    cmake_path(GET name PARENT_PATH parent)
    install(FILES ${directory}/${name} DESTINATION include/${parent} COMPONENT client)
  endwhile()
endfunction()
pintle_install_headers(${CMAKE_BINARY_DIR}/include)

set_target_properties(pintle_client PROPERTIES EXPORT_NAME client)
target_compile_features(pintle_client INTERFACE $<INSTALL_INTERFACE:cxx_std_20>)
install(TARGETS pintle_client pintle_net pintle_object pintle_base pintle_asio pintle_xxhash
  EXPORT PintleTargets ARCHIVE DESTINATION lib/pintle COMPONENT client INCLUDES DESTINATION include)
install(EXPORT PintleTargets NAMESPACE Pintle:: DESTINATION lib/cmake/Pintle COMPONENT client)

include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/PintleConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES cmake/PintleConfig.cmake ${CMAKE_BINARY_DIR}/PintleConfigVersion.cmake DESTINATION lib/cmake/Pintle COMPONENT client)

# Gives clang-tidy the example's compile command. tests/release/package/test_client.py builds it as a user does.
add_executable(site_controller EXCLUDE_FROM_ALL deploy/examples/site-controller/main.cc)
target_include_directories(site_controller PRIVATE ${CMAKE_BINARY_DIR}/include)
target_link_libraries(site_controller PRIVATE pintle_client)
