# The web UI. Its files are embedded when CMake runs, which it does again when one changes.
find_file(CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js /share/javascript/chart.js NO_DEFAULT_PATH
          DOC "Chart.js 3 as one script (Debian: libjs-chart.js)")
if(NOT CHART_JS)
  message(FATAL_ERROR "Chart.js 3 was not found: install libjs-chart.js, or set CHART_JS to its chart.min.js")
endif()

set(PAGE_FILES)
function(embed name file)
  file(READ ${file} text)
  cmake_path(GET name EXTENSION LAST_ONLY kind)
  string(SUBSTRING ${kind} 1 -1 kind)
  set(PAGE_FILES "${PAGE_FILES}    {\"/page/${name}\", \"${kind}\", R\"pintle_page(${text})pintle_page\"sv},\n" PARENT_SCOPE)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
endfunction()

set(assets ${CMAKE_CURRENT_SOURCE_DIR}/assets)
file(GLOB names CONFIGURE_DEPENDS RELATIVE ${assets} assets/*.css assets/*.js assets/*.svg)
foreach(name index.html ${names})
  embed(${name} ${assets}/${name})
endforeach()
embed(chart.min.js ${CHART_JS})
configure_file(page_files.cc.in page_files.cc @ONLY)

pintle_sources(pintle_process
  COLD
    ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc
    client_pages.cc
    cluster_requests.cc
    disk_usage.cc
    recent_traffic.cc
    key_sizes.cc
    member_reports.cc
    other_members.cc
    overview.cc
    page_answers.cc
    request_totals.cc
    top.cc)
# What only the Kubernetes API's port serves.
pintle_sources(pintle_server
  COLD api_pages.cc api_paths.cc cluster_sign_ins.cc name_search.cc sign_in_record.cc sign_ins.cc)
