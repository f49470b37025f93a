# Use ccache if it is installed. The settings in CMakePresets.json let checkouts share one cache.
find_program(GRADMILL_CCACHE ccache)
if(GRADMILL_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER "${GRADMILL_CCACHE}")
endif()

# Use mold if it is installed: linking would otherwise dominate a rebuild.
find_program(GRADMILL_MOLD mold)
if(GRADMILL_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# gradmill_options has the flags that affect code generation and applies to every target.
# gradmill_warnings applies to hand-written sources only.
add_library(gradmill_options INTERFACE)
target_include_directories(gradmill_options INTERFACE "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/include")
# The kernels use fused multiply-add explicitly. Contraction by the compiler would change results.
target_compile_options(gradmill_options INTERFACE -ffp-contract=off)
target_compile_definitions(gradmill_options INTERFACE GRADMILL_VERSION="${PROJECT_VERSION}")
# A timestamp in clang's precompiled headers would defeat ccache.
target_compile_options(gradmill_options INTERFACE
                       "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
# Let g++ use 1 GB before it collects garbage; a unity batch exceeds the default with its headers alone.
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
  if(GRADMILL_SANITIZE MATCHES fuzzer)  # Edge coverage is enough, and is cheap.
    target_compile_options(gradmill_options INTERFACE
                           -fno-sanitize-coverage=trace-cmp,indirect-calls)
    # Targets with this property keep the sanitizers, but need no coverage counters.
    target_compile_options(gradmill_options INTERFACE
      "$<$<BOOL:$<TARGET_PROPERTY:GRADMILL_NOT_FUZZED>>:-fno-sanitize=fuzzer-no-link;-Qunused-arguments>")
  endif()
  if(GRADMILL_SANITIZE MATCHES address)  # g++ defines this macro; clang 14 does not.
    target_compile_definitions(gradmill_options INTERFACE
                               $<$<CXX_COMPILER_ID:Clang>:__SANITIZE_ADDRESS__>)
  endif()
  # Without PIE, a process need not relocate a million sanitizer records at start-up.
  target_link_options(gradmill_options INTERFACE -fsanitize=${GRADMILL_SANITIZE} -no-pie)
endif()

add_library(gradmill_warnings INTERFACE)
target_compile_options(gradmill_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion
                       -Wnon-virtual-dtor -Wold-style-cast)
# g++ 12 sees overlaps in inlined std::string concatenation that are not there (GCC PR 105651).
target_compile_options(gradmill_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
# clang applies both more widely than g++, and reports shadowing across the sources of a batch.
target_compile_options(gradmill_warnings INTERFACE
                       $<$<CXX_COMPILER_ID:Clang>:-Wno-sign-conversion;-Wno-shadow>)
if(GRADMILL_WERROR)
  target_compile_options(gradmill_warnings INTERFACE -Werror)
endif()

# One compiler per core, limited by memory: the largest batch needs 3 GB, most need half of that.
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

# gradmill_compile_together(TARGET): a unity build in batches of GRADMILL_BATCH sources, which avoids
# parsing the same headers repeatedly. Names in anonymous namespaces must be unique within a target.
# Unlike CMake's own unity build it includes sources by relative path, so checkouts can share ccache.
function(gradmill_compile_together target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(kept)
  set(batches)
  foreach(source IN LISTS sources)
    get_source_file_property(alone "${source}" TARGET_DIRECTORY ${target} SKIP_UNITY_BUILD_INCLUSION)
    if(alone OR source MATCHES "^\\$<")
      list(APPEND kept "${source}")
      continue()
    endif()
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY "${folder}")
    set(group "")
    if(GRADMILL_PRECOMPILE)  # Batch by directory, so that a new source does not shift every batch.
      cmake_path(GET source PARENT_PATH group)
      cmake_path(GET group FILENAME group)
    endif()
    list(LENGTH members_${group} count)
    list(APPEND members_${group} "${source}")
    math(EXPR index "${count} / ${GRADMILL_BATCH}")
    list(APPEND batches ${group}${index})
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${target}.batches")
    string(APPEND text_${group}${index} "#include \"${source}\"\n")
  endforeach()
  list(REMOVE_DUPLICATES batches)
  foreach(batch IN LISTS batches)
    set(file "${CMAKE_CURRENT_BINARY_DIR}/${target}.batches/${batch}.cc")
    file(CONFIGURE OUTPUT "${file}" CONTENT "${text_${batch}}" @ONLY)
    list(APPEND kept "${file}")
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${kept})
endfunction()

# gradmill_sources(LIBRARY SOURCES … LINK …): adds a directory's sources and dependencies to one of the
# libraries of src/CMakeLists.txt.
function(gradmill_sources library)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  target_sources(${library} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${library} PUBLIC ${ARG_LINK})
endfunction()

# The date in the man pages; SOURCE_DATE_EPOCH overrides it.
string(TIMESTAMP GRADMILL_DATE "%Y-%m-%d" UTC)

# gradmill_program(NAME LINK …): an executable from main.cc, with a man page generated from --help.
function(gradmill_program name)
  cmake_parse_arguments(ARG "" "" "LINK" ${ARGN})
  add_executable(${name} main.cc)
  target_link_libraries(${name} PRIVATE ${ARG_LINK} gradmill_warnings)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(page "${PROJECT_BINARY_DIR}/man/${name}.1")
    set(maker "${PROJECT_SOURCE_DIR}/docs/man/page.sh")
    set(template "${PROJECT_SOURCE_DIR}/docs/man/${name}.1.in")
    file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/man")
    add_custom_command(TARGET ${name} POST_BUILD BYPRODUCTS "${page}" VERBATIM
      COMMAND "${maker}" $<TARGET_FILE:${name}> ${PROJECT_VERSION} ${GRADMILL_DATE} "${template}" > "${page}")
    set_target_properties(${name} PROPERTIES LINK_DEPENDS "${maker};${template}")
  endif()
endfunction()
