# Generates the Thrift types and services in the build directory and compiles them as a separate
# library, with warnings disabled.
set(generated "${CMAKE_CURRENT_BINARY_DIR}/generated")
set(idl client common coordinator files node web)
set(sources
    client_types.cpp common_constants.cpp common_types.cpp coordinator_types.cpp node_types.cpp
    files_types.cpp web_types.cpp CoordinatorService.cpp NodeService.cpp)
list(TRANSFORM sources PREPEND "${generated}/wire/")
# Declare the headers as outputs, so that the build that regenerates them also recompiles the files
# that include them.
list(TRANSFORM sources REPLACE "cpp$" "h" OUTPUT_VARIABLE headers)
list(TRANSFORM idl APPEND .thrift OUTPUT_VARIABLE idl_files)
list(TRANSFORM idl_files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
set(commands)
foreach(file IN LISTS idl_files)
  list(APPEND commands COMMAND ${THRIFT_COMPILER} --gen cpp:no_skeleton,moveable_types
       -out "${generated}/wire" "${file}")
endforeach()
# Embed the schema of every IDL file except node.thrift, for JSON conversion (see
# src/wire/description.h).
set(description "${generated}/wire/description.cc")
list(APPEND commands
     COMMAND ${CMAKE_COMMAND} "-DCOMPILER=${THRIFT_COMPILER}" "-DWORK=${generated}/described" "-DTO=${description}"
             -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake")
set(edit "${CMAKE_CURRENT_SOURCE_DIR}/edit.sh")
# A peer can send any i32 as an enum value. Give enums a fixed underlying type, because out-of-range
# values are otherwise undefined behaviour. src/wire asserts the underlying type.
list(APPEND commands COMMAND "${edit}" "s/^  enum type {/  enum type : int {/"
     "${generated}/wire/common_types.h" "${generated}/wire/coordinator_types.h"
     "${generated}/wire/node_types.h" "${generated}/wire/web_types.h")
# Remove each service's ConcurrentClient, which is unused and takes seconds to compile.
list(APPEND commands COMMAND "${edit}" "/ConcurrentClient::/,$c}}"
     "${generated}/wire/CoordinatorService.cpp" "${generated}/wire/NodeService.cpp")
# Remove the generated swap() functions to save compile time; std::swap is sufficient.
list(APPEND commands COMMAND "${edit}" "/^void swap(.*{$/,/^}/d" ${sources}
                     COMMAND "${edit}" "/^void swap(/d" ${headers})
# Remove field-by-field struct printing to save compile time; src/wire/json.h replaces it.
# Exceptions still print their message.
list(APPEND commands COMMAND "${edit}" "/^  out << .*to_string(/{/\"message=\"/!d}" ${sources})
# Delete the precompiled header that includes the old types. ccache would otherwise hash that file instead of the new
# headers, and could return the result of a different change to the same IDL.
list(APPEND commands COMMAND ${CMAKE_COMMAND} -E rm -f
     "${PROJECT_BINARY_DIR}/src/CMakeFiles/gradmill_headers_COLD.dir/cmake_pch.hxx.gch")
add_custom_command(OUTPUT ${sources} ${headers} "${description}" DEPENDS ${idl_files} edit.sh embed.cmake
                   COMMAND ${CMAKE_COMMAND} -E make_directory "${generated}/wire" ${commands}
                   VERBATIM)

# gradmill_wire_unit(NAME SOURCES … FLAGS …): compiles generated sources as one translation unit. CMake's unity groups
# cannot have flags of their own.
function(gradmill_wire_unit name)
  cmake_parse_arguments(ARG "" "" "SOURCES;FLAGS" ${ARGN})
  set(unit "${CMAKE_CURRENT_BINARY_DIR}/${name}.cc")
  list(TRANSFORM ARG_SOURCES REPLACE ".+" "#include <wire/\\0.cpp>\n")
  string(CONCAT includes ${ARG_SOURCES})
  file(CONFIGURE OUTPUT "${unit}" CONTENT "${includes}")
  set_source_files_properties("${unit}" PROPERTIES COMPILE_OPTIONS "${ARG_FLAGS}")
  target_sources(gradmill_wire_types PRIVATE "${unit}")
endfunction()

add_library(gradmill_wire_types STATIC "${description}")
target_include_directories(gradmill_wire_types SYSTEM PUBLIC "${generated}" "${generated}/wire")
target_link_libraries(gradmill_wire_types PUBLIC PkgConfig::Thrift Threads::Threads PRIVATE gradmill_options)
target_compile_options(gradmill_wire_types PRIVATE -w)
# Every online prediction calls a node, so that service and its types are hot.
gradmill_wire_unit(node SOURCES common_constants common_types node_types NodeService)
gradmill_wire_unit(types SOURCES client_types coordinator_types files_types web_types FLAGS ${GRADMILL_COLD_FLAGS})
gradmill_wire_unit(coordinator SOURCES CoordinatorService FLAGS ${GRADMILL_COLD_FLAGS})
