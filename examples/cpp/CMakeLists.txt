cmake_minimum_required(VERSION 3.25)
project(train_and_predict LANGUAGES CXX)

find_package(gradmill REQUIRED)
add_executable(train_and_predict train_and_predict.cc)
target_link_libraries(train_and_predict PRIVATE gradmill::gradmill)
