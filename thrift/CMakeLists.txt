# The generated types and services: a box of their own, in the build folder, without our warnings.
set(generated "${CMAKE_CURRENT_BINARY_DIR}/generated")
set(idl client common coordinator node web)
set(sources
    client_types.cpp common_constants.cpp common_types.cpp coordinator_types.cpp node_types.cpp
    web_types.cpp CoordinatorService.cpp NodeService.cpp)
list(TRANSFORM sources PREPEND "${generated}/wire/")
# Named as outputs, so that what includes them is compiled again in the same build as they change.
list(TRANSFORM sources REPLACE "cpp$" "h" OUTPUT_VARIABLE headers)
list(TRANSFORM idl APPEND .thrift OUTPUT_VARIABLE idl_files)
list(TRANSFORM idl_files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
set(commands)
foreach(file IN LISTS idl_files)
  list(APPEND commands COMMAND ${THRIFT_COMPILER} --gen cpp:no_skeleton,moveable_types
       -out "${generated}/wire" "${file}")
endforeach()
# What the compiler says of all but node.thrift, for JSON: src/wire/description.h.
set(description "${generated}/wire/description.cc")
list(APPEND commands
     COMMAND ${CMAKE_COMMAND} "-DCOMPILER=${THRIFT_COMPILER}" "-DWORK=${generated}/described" "-DTO=${description}"
             -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake")
# An enumeration takes any i32 that a peer sends, so its underlying type must hold them all: without
# one, most values are undefined behaviour. src/wire asserts that this is so.
list(APPEND commands COMMAND sed -i "s/^  enum type {/  enum type : std::int32_t {/"
     "${generated}/wire/common_types.h" "${generated}/wire/coordinator_types.h"
     "${generated}/wire/node_types.h" "${generated}/wire/web_types.h")
# Each service ends with a client for several threads, which nobody uses and which takes seconds to compile.
list(APPEND commands COMMAND sed -i "/ConcurrentClient::/,$c}}"
     "${generated}/wire/CoordinatorService.cpp" "${generated}/wire/NodeService.cpp")
# So does a swap() for each struct, which std::swap does as well.
list(APPEND commands COMMAND sed -i -e "/^void swap(.*{$/,/^}/d" -e "/^void swap(/d" ${sources} ${headers})
# So does printing a struct field by field, for which there is src/wire/json.h. Exceptions keep their message.
list(APPEND commands COMMAND sed -i "/^  out << .*to_string(/{/\"message=\"/!d}" ${sources})
add_custom_command(OUTPUT ${sources} ${headers} "${description}" DEPENDS ${idl_files} embed.cmake
                   COMMAND ${CMAKE_COMMAND} -E make_directory "${generated}/wire" ${commands}
                   VERBATIM)
# Compiled as one source, since reading the same headers for each would take as long as the rest.
list(TRANSFORM sources REPLACE ".*/(.+)" "#include \"wire/\\1\"\n" OUTPUT_VARIABLE lines)
string(JOIN "" text ${lines})
set(batch "${generated}/all.cc")
file(CONFIGURE OUTPUT "${batch}" CONTENT "${text}" @ONLY)
set_source_files_properties("${batch}" PROPERTIES OBJECT_DEPENDS "${sources};${headers}")
add_library(gradmill_wire_types STATIC "${batch}" "${description}")
target_include_directories(gradmill_wire_types SYSTEM PUBLIC "${generated}" "${generated}/wire")
target_link_libraries(gradmill_wire_types PUBLIC PkgConfig::Thrift Threads::Threads
                      PRIVATE gradmill_options)
target_compile_options(gradmill_wire_types PRIVATE -w)
if(GRADMILL_SANITIZE)  # Which makes optimising this code take minutes.
  target_compile_options(gradmill_wire_types PRIVATE -O0)
else()  # It does little but call the protocol through pointers, which no optimiser shortens.
  target_compile_options(gradmill_wire_types PRIVATE -Og)
endif()
