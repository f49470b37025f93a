# How the sources are grouped for the compiler. CONTRIBUTING.md explains the trade-offs.
#
# A *library* is a static archive of *components*. A component is one translation unit (a unity build), because
# most of a small source's time goes into the headers and templates that it shares with its neighbours. Names in
# anonymous namespaces must therefore be unique within a component.

set(GRADMILL_BATCH 0 CACHE STRING "Sources per translation unit; 0 is a whole component. Small batches shorten rebuilds")

# These flags make g++ skip work that gains little outside inner loops: compiling std::move and the like as functions,
# analysing pointers, inlining large functions, and marking the end of each object's lifetime.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(GRADMILL_FAST_COMPILE_FLAGS -ffold-simple-inlines -fno-ipa-modref -fno-tree-pta -fno-inline-functions-called-once
      -fno-lifetime-dse -fstack-reuse=none)
endif()

# A component is optimised according to how often its code runs. For g++, -O1 takes 0.7 of the time of -O2, and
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

# gradmill_compile_together(TARGET): makes TARGET a unity build.
function(gradmill_compile_together target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${GRADMILL_BATCH})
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

# gradmill_library(NAME USES LIBRARY… LINK … HOT COMPONENT… WARM COMPONENT… COLD COMPONENT…): declares the library
# gradmill_NAME and its components gradmill_NAME_COMPONENT, to which gradmill_sources() adds the sources.
function(gradmill_library name)
  cmake_parse_arguments(ARG "" "" "USES;LINK;HOT;WARM;COLD" ${ARGN})
  set(library gradmill_${name})
  list(TRANSFORM ARG_USES PREPEND gradmill_)
  add_library(${library} STATIC)
  foreach(level IN ITEMS HOT WARM COLD)
    list(TRANSFORM ARG_${level} PREPEND ${library}_ OUTPUT_VARIABLE components)
    foreach(component IN LISTS components)
      add_library(${component} OBJECT)
      gradmill_compile_together(${component})
      target_compile_options(${component} PRIVATE ${GRADMILL_${level}_FLAGS})
      target_link_libraries(${component} PUBLIC gradmill_options ${ARG_USES} ${ARG_LINK} PRIVATE gradmill_warnings)
      if(TARGET gradmill_headers_${level})
        target_precompile_headers(${component} REUSE_FROM gradmill_headers_${level})
      endif()
      target_link_libraries(${library} PUBLIC ${component})
    endforeach()
    foreach(used IN LISTS ARG_USES)
      get_property(inherited TARGET ${used} PROPERTY GRADMILL_${level}_COMPONENTS)
      list(PREPEND components ${inherited})
    endforeach()
    list(REMOVE_DUPLICATES components)
    set_property(TARGET ${library} PROPERTY GRADMILL_${level}_COMPONENTS ${components})
  endforeach()
endfunction()

# gradmill_sources(TARGET SOURCES … LINK …): adds a directory's sources and their dependencies to a component.
function(gradmill_sources target)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  target_sources(${target} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${target} PUBLIC ${ARG_LINK})
endfunction()

# gradmill_link(TARGET LIBRARY…): links a program or a module. The linker keeps the first copy of each template
# instantiation, so the best optimised objects come first. Otherwise, hot code would call the copies of cold code.
function(gradmill_link target)
  target_link_libraries(${target} PRIVATE ${ARGN})
  foreach(level IN ITEMS HOT WARM)
    foreach(library IN LISTS ARGN)
      if(TARGET ${library})
        get_property(components TARGET ${library} PROPERTY GRADMILL_${level}_COMPONENTS)
        list(TRANSFORM components REPLACE ".+" "$<TARGET_OBJECTS:\\0>")
        target_link_options(${target} PRIVATE ${components})
      endif()
    endforeach()
  endforeach()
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
