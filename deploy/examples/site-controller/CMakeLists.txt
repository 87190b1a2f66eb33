cmake_minimum_required(VERSION 3.25)
project(site-controller LANGUAGES CXX)

find_package(Pintle 1.0 REQUIRED)

add_executable(site-controller main.cc)
target_link_libraries(site-controller PRIVATE Pintle::client)
