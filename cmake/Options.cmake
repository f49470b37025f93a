# A compiler cache, where there is one. What is compiled does not depend on where the checkout lies, so
# all of them share it: CMakePresets.json has its settings.
find_program(GRADMILL_CCACHE ccache)
if(GRADMILL_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER "${GRADMILL_CCACHE}")
endif()

# What every target of ours is compiled with: gradmill_options (flags that change the code, for all)
# and gradmill_warnings (for our own sources, not for generated ones).
add_library(gradmill_options INTERFACE)
target_include_directories(gradmill_options INTERFACE "${PROJECT_SOURCE_DIR}/src")
# One instruction set for all files but the kernels (src/ml): inline code may not differ between them.
# Contraction is explicit in the kernels, so the compiler never fuses on its own.
target_compile_options(gradmill_options INTERFACE -ffp-contract=off)
target_compile_definitions(gradmill_options INTERFACE GRADMILL_VERSION="${PROJECT_VERSION}")
# clang's precompiled headers hold the time when they were made, unless told otherwise; ccache compares them.
target_compile_options(gradmill_options INTERFACE
                       "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
# g++ collects its garbage from 128 MB on, which a batch has after its headers; this lets it have 1024.
add_library(gradmill_compiler_memory INTERFACE)
target_compile_options(gradmill_compiler_memory INTERFACE
                       $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
target_link_libraries(gradmill_options INTERFACE gradmill_compiler_memory)
if(GRADMILL_MARCH)
  target_compile_options(gradmill_options INTERFACE -march=${GRADMILL_MARCH})
endif()
if(GRADMILL_SANITIZE)
  target_compile_options(gradmill_options INTERFACE -fsanitize=${GRADMILL_SANITIZE}
                         -fno-omit-frame-pointer -fno-sanitize-recover=all)
  if(GRADMILL_SANITIZE MATCHES fuzzer)  # To count edges is enough, and costs little beside that.
    target_compile_options(gradmill_options INTERFACE
                           -fno-sanitize-coverage=trace-cmp,indirect-calls)
  endif()
  if(GRADMILL_SANITIZE MATCHES address)  # What g++ says of itself, and clang 14 does not.
    target_compile_definitions(gradmill_options INTERFACE
                               $<$<CXX_COMPILER_ID:Clang>:__SANITIZE_ADDRESS__>)
  endif()
  # Each check has a record with addresses in it. At addresses that are fixed, a program need not
  # correct a million of them whenever it starts, and tests start thousands.
  target_link_options(gradmill_options INTERFACE -fsanitize=${GRADMILL_SANITIZE} -no-pie)
endif()

add_library(gradmill_warnings INTERFACE)
target_compile_options(gradmill_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion
                       -Wnon-virtual-dtor -Wold-style-cast)
# g++ 12 sees overlaps in inlined std::string concatenation that are not there (GCC PR 105651).
target_compile_options(gradmill_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
# clang has a wider notion of both than g++, and of the second takes all sources of a batch for one.
target_compile_options(gradmill_warnings INTERFACE
                       $<$<CXX_COMPILER_ID:Clang>:-Wno-sign-conversion;-Wno-shadow>)
if(GRADMILL_WERROR)
  target_compile_options(gradmill_warnings INTERFACE -Werror)
elseif(NOT GRADMILL_TESTS STREQUAL all)
  # To look for warnings takes a twentieth of a first build. scripts/test --all makes errors of them.
  set_property(TARGET gradmill_warnings PROPERTY INTERFACE_COMPILE_OPTIONS -w)
endif()

# A compiler for each processor, as far as the memory goes: the largest batch takes 3 GB, most half of that.
cmake_host_system_information(RESULT machine QUERY NUMBER_OF_LOGICAL_CORES TOTAL_PHYSICAL_MEMORY)
list(POP_FRONT machine processors megabytes)
math(EXPR compilers "(${megabytes} + 500) / 2500")
if(compilers GREATER processors)
  set(compilers ${processors})
elseif(compilers EQUAL 0)
  set(compilers 1)
endif()
set_property(GLOBAL PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

# gradmill_compile_together(TARGET): compiles its sources GRADMILL_BATCH at a time, since most of what a
# compiler does for one is to read the same headers and instantiate the same templates again.
# Names in anonymous namespaces are thus unique within a target. Unlike CMake's own unity build, this
# names sources relative to the batch, so that a compiler cache knows it in every checkout.
function(gradmill_compile_together target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(kept)
  set(count 0)
  foreach(source IN LISTS sources)
    get_source_file_property(alone "${source}" TARGET_DIRECTORY ${target} SKIP_UNITY_BUILD_INCLUSION)
    if(alone OR source MATCHES "^\\$<")
      list(APPEND kept "${source}")
      continue()
    endif()
    math(EXPR batch "${count} / ${GRADMILL_BATCH}")
    math(EXPR count "${count} + 1")
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY "${folder}")
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${target}.batches")
    string(APPEND text_${batch} "#include \"${source}\"\n")
  endforeach()
  foreach(batch RANGE ${batch})
    set(file "${CMAKE_CURRENT_BINARY_DIR}/${target}.batches/${batch}.cc")
    file(CONFIGURE OUTPUT "${file}" CONTENT "${text_${batch}}" @ONLY)
    list(APPEND kept "${file}")
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${kept})
endfunction()

# gradmill_sources(LIBRARY SOURCES … LINK …): what a folder adds to a library of src/CMakeLists.txt, and
# what it needs of others for that.
function(gradmill_sources library)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  target_sources(${library} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${library} PUBLIC ${ARG_LINK})
endfunction()

# Of the man pages; SOURCE_DATE_EPOCH sets it.
string(TIMESTAMP GRADMILL_DATE "%Y-%m-%d" UTC)

# gradmill_program(NAME LINK …): main.cc and its library, and its man page, which it tells.
function(gradmill_program name)
  cmake_parse_arguments(ARG "" "" "LINK" ${ARGN})
  add_executable(${name} main.cc)
  target_link_libraries(${name} PRIVATE ${ARG_LINK} gradmill_warnings)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")
  install(TARGETS ${name} DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES "${PROJECT_SOURCE_DIR}/completions/gradmill.bash" RENAME ${name}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  if(NOT GRADMILL_SANITIZE)
    set(page "${PROJECT_BINARY_DIR}/man/${name}.1")
    set(maker "${PROJECT_SOURCE_DIR}/docs/man/page.sh")
    set(template "${PROJECT_SOURCE_DIR}/docs/man/${name}.1.in")
    file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/man")
    add_custom_command(TARGET ${name} POST_BUILD BYPRODUCTS "${page}" VERBATIM
      COMMAND "${maker}" $<TARGET_FILE:${name}> ${PROJECT_VERSION} ${GRADMILL_DATE} "${template}" > "${page}")
    set_target_properties(${name} PROPERTIES LINK_DEPENDS "${maker};${template}")
    install(FILES "${page}" DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  endif()
endfunction()
