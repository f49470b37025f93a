cmake_minimum_required(VERSION 4.4)
project(train_and_predict LANGUAGES CXX)

find_package(gradmill REQUIRED)
add_executable(train_and_predict train_and_predict.cc)
target_link_libraries(train_and_predict PRIVATE gradmill::gradmill)

if(TARGET gradmill::client)
  add_executable(train_on_cluster train_on_cluster.cc)
  target_link_libraries(train_on_cluster PRIVATE gradmill::client)
endif()
