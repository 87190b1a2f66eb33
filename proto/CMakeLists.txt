# Wire and file messages. Generated code is included by its path from the root ("proto/etcd/rpc.pb.h") and is compiled
# without our warnings. Add a message file: one line here, as cold unless clients' requests pass through it.
set(hot_protos
  etcd/kv.proto
  etcd/auth.proto
  etcd/rpc.proto)
set(cold_protos
  etcd/election.proto
  etcd/files.proto
  etcd/health.proto
  etcd/lock.proto
  kubernetes/kms.proto
  pintle/archive.proto
  pintle/peer.proto
  pintle/state.proto
  pintle/web_ui.proto)

set(generated_root ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated_root})
foreach(speed hot cold)
  set(${speed}_generated)
  set(${speed}_joined)
  foreach(proto ${${speed}_protos})
    string(REGEX REPLACE "\\.proto$" "" stem ${proto})
    set(outputs ${generated_root}/proto/${stem}.pb.cc ${generated_root}/proto/${stem}.pb.h)
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${generated_root} proto/${proto}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${proto}
      COMMENT "protoc proto/${proto}"
      VERBATIM)
    list(APPEND ${speed}_generated ${outputs})
    # Every generated file with descriptors has these two static variables.
    string(MAKE_C_IDENTIFIER ${stem} suffix)
    string(APPEND ${speed}_joined
      "#define schemas schemas_${suffix}\n#define file_default_instances instances_${suffix}\n"
      "#include <proto/${stem}.pb.cc>\n#undef schemas\n#undef file_default_instances\n")
  endforeach()
endforeach()

# All that is generated, for who reads sources without compiling them (tests/tidy/clang_tidy).
add_custom_target(pintle_generated DEPENDS ${hot_generated} ${cold_generated})

add_library(pintle_proto_headers INTERFACE)
add_dependencies(pintle_proto_headers pintle_generated)
target_include_directories(pintle_proto_headers SYSTEM INTERFACE ${generated_root})
if(Protobuf_VERSION VERSION_LESS 4)
  file(CONFIGURE OUTPUT ${generated_root}/messages.cc CONTENT "${hot_joined}")
  file(CONFIGURE OUTPUT ${generated_root}/cold_messages.cc CONTENT "${cold_joined}")
  pintle_library(pintle_proto SOURCES ${generated_root}/messages.cc COLD ${generated_root}/cold_messages.cc
    DEPS pintle_proto_headers protobuf::libprotobuf)
else()  # later releases generate more names that clash, so their files are not joined
  add_library(pintle_proto STATIC ${hot_generated} ${cold_generated})
  set_source_files_properties(${cold_generated} PROPERTIES COMPILE_FLAGS "${PINTLE_COLD_FLAGS}")
  target_link_libraries(pintle_proto PUBLIC pintle_proto_headers protobuf::libprotobuf)
  add_dependencies(pintle_proto pintle_generated)
endif()
