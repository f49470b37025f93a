# How a folder becomes a library. CONTRIBUTING.md explains the trade-offs.
#
# A library is a folder with a CMakeLists.txt, and those of its subfolders that have none. Its sources of one
# optimisation level are compiled together (a unity build), because most of a small source's time goes into the headers
# and templates that it shares with its neighbours. Names in anonymous namespaces must therefore be unique in a library.

set(GRADMILL_BATCH 0 CACHE STRING "Sources per translation unit; 0 is automatic. Small batches shorten rebuilds")

# These flags make g++ skip work that gains little outside inner loops: compiling std::move and the like as functions,
# analysing pointers, inlining large functions, and marking the end of each object's lifetime.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(GRADMILL_FAST_COMPILE_FLAGS -ffold-simple-inlines -fno-ipa-modref -fno-tree-pta -fno-inline-functions-called-once
      -fno-lifetime-dse -fstack-reuse=none)
endif()

# A source is optimised according to how often its code runs. For g++, -O1 takes 0.7 of the time of -O2, and
# -Og 0.55. These flags follow those of the build type.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(GRADMILL_WARM_FLAGS -O1 CACHE STRING "Flags for code that runs for each request or task")
  set(GRADMILL_COLD_FLAGS -Og CACHE STRING "Flags for code that runs for each command or job")
  foreach(flags IN ITEMS GRADMILL_WARM_FLAGS GRADMILL_COLD_FLAGS)
    if(${flags})  # Empty flags ask for full optimisation.
      set(${flags} ${GRADMILL_FAST_COMPILE_FLAGS} ${${flags}})
    endif()
  endforeach()
endif()

if(NOT GRADMILL_SANITIZE)  # Even debug builds optimise the numerical code.
  set(GRADMILL_NUMERIC_FLAGS -O3)
endif()

# gradmill_compile_together(TARGET): makes TARGET a unity build. Call it after adding the sources.
function(gradmill_compile_together target)
  set(batch ${GRADMILL_BATCH})
  if(batch EQUAL 0)  # Equal parts of at most 60 sources bound the compiler's memory.
    get_target_property(sources ${target} SOURCES)
    list(LENGTH sources count)
    math(EXPR parts "(${count} + 59) / 60")
    math(EXPR batch "(${count} + ${parts} - 1) / ${parts}")
  endif()
  # Relative paths let ccache serve other checkouts.
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${batch} UNITY_BUILD_RELOCATABLE ON)
endfunction()

# gradmill_precompile(NAME FLAGS … LINK … HEADERS …): a precompiled header, for targets with the same flags.
function(gradmill_precompile name)
  cmake_parse_arguments(ARG "" "" "FLAGS;LINK;HEADERS" ${ARGN})
  file(CONFIGURE OUTPUT empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL "${CMAKE_CURRENT_BINARY_DIR}/empty.cc")
  target_compile_options(${name} PRIVATE ${ARG_FLAGS})
  target_link_libraries(${name} PRIVATE gradmill_options gradmill_warnings ${ARG_LINK})
  target_precompile_headers(${name} PRIVATE ${ARG_HEADERS})
endfunction()

# gradmill_library_name(VARIABLE FOLDER): the target of a folder in src/, such as gradmill_net_http for net/http.
function(gradmill_library_name variable folder)
  string(REPLACE / _ name gradmill_${folder})
  set(${variable} ${name} PARENT_SCOPE)
endfunction()

# gradmill_library(USES FOLDER… LINK TARGET… NUMERIC SOURCE… HOT SOURCE… WARM SOURCE… COLD SOURCE…): declares the library
# of the current folder. Its files may include the libraries that it USES, directly or not, and the packages that it
# LINKs; tests/lint/layering.py checks that. The sources of each level form the object library LIBRARY.LEVEL.
function(gradmill_library)
  set(levels NUMERIC HOT WARM COLD)
  cmake_parse_arguments(ARG "" "" "USES;LINK;${levels}" ${ARGN})
  file(RELATIVE_PATH folder "${PROJECT_SOURCE_DIR}/src" "${CMAKE_CURRENT_SOURCE_DIR}")
  gradmill_library_name(library ${folder})
  set_property(GLOBAL APPEND PROPERTY GRADMILL_FOLDERS ${folder})

  set(dependencies gradmill_options ${ARG_LINK})
  set(closure ${library})
  foreach(used_folder IN LISTS ARG_USES)
    gradmill_library_name(used ${used_folder})
    get_target_property(inherited ${used} GRADMILL_CLOSURE)  # It fails unless the library was declared earlier.
    list(APPEND dependencies ${used})
    list(APPEND closure ${inherited})
  endforeach()
  list(REMOVE_DUPLICATES closure)

  if(NOT (ARG_NUMERIC OR ARG_HOT OR ARG_WARM OR ARG_COLD))
    add_library(${library} INTERFACE)
    target_link_libraries(${library} INTERFACE ${dependencies})
  else()
    add_library(${library} STATIC)
    target_link_libraries(${library} PUBLIC ${dependencies})
  endif()
  set_target_properties(${library} PROPERTIES GRADMILL_CLOSURE "${closure}")

  foreach(level IN LISTS levels)
    if(ARG_${level})
      set(objects ${library}.${level})
      add_library(${objects} OBJECT ${ARG_${level}})
      gradmill_compile_together(${objects})
      target_compile_options(${objects} PRIVATE ${GRADMILL_${level}_FLAGS})
      target_link_libraries(${objects} PRIVATE ${dependencies} gradmill_warnings)
      # The cold header has the generated Thrift types, which are not worth loading for other libraries.
      if(TARGET gradmill_headers_${level} AND (NOT level STREQUAL "COLD" OR gradmill_wire IN_LIST closure))
        target_precompile_headers(${objects} REUSE_FROM gradmill_headers_${level})
      endif()
      target_sources(${library} PRIVATE $<TARGET_OBJECTS:${objects}>)
    endif()
  endforeach()
endfunction()

# gradmill_objects(VARIABLE LIBRARIES TARGET… LEVELS LEVEL…): the object libraries of these libraries and of all that they
# use, level by level. Other targets are ignored.
function(gradmill_objects variable)
  cmake_parse_arguments(ARG "" "" "LIBRARIES;LEVELS" ${ARGN})
  set(found)
  foreach(level IN LISTS ARG_LEVELS)
    foreach(library IN LISTS ARG_LIBRARIES)
      if(TARGET ${library})
        get_property(closure TARGET ${library} PROPERTY GRADMILL_CLOSURE)
        foreach(used IN LISTS closure)
          if(TARGET ${used}.${level})
            list(APPEND found ${used}.${level})
          endif()
        endforeach()
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES found)
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# gradmill_link(TARGET LIBRARY…): links a program or a module. The linker keeps the first copy of each template
# instantiation, so the best optimised objects come first. Otherwise, hot code would call the copies of cold code.
function(gradmill_link target)
  target_link_libraries(${target} PRIVATE ${ARGN})
  gradmill_objects(objects LIBRARIES ${ARGN} LEVELS NUMERIC HOT WARM)
  list(TRANSFORM objects REPLACE ".+" "$<TARGET_OBJECTS:\\0>")
  target_link_options(${target} PRIVATE ${objects})
endfunction()

# The date in the man pages; SOURCE_DATE_EPOCH overrides it.
string(TIMESTAMP GRADMILL_DATE "%Y-%m-%d" UTC)

# gradmill_program(NAME LIBRARY): an executable from main.cc, with a man page generated from --help.
function(gradmill_program name library)
  add_executable(${name} main.cc)
  # Most of a program's start-up is the dynamic loader's search for symbols, library by library in link order. Those
  # with the most symbols therefore come first.
  target_link_libraries(${name} PRIVATE OpenSSL::Crypto protobuf::libprotobuf stdc++)
  gradmill_link(${name} ${library} gradmill_warnings)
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
