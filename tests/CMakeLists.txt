include(process_tests.cmake)

# One test program per source folder, mirroring the tree; tests/README.md says what belongs where.
foreach(folder base object raft kv watch net crypto keyring storage backup archive conversion takeover replica etcd kube server inspect client bench history sim fuzz tidy differential oracle judge surface e2e upgrade cost package nodes)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
