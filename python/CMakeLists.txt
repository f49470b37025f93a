# The extension gradmill._core. pip supplies the interpreter; other builds default to build/venv, which
# scripts/support/install-python-packages creates.
if(NOT Python_EXECUTABLE)
  set(Python_EXECUTABLE "${PROJECT_SOURCE_DIR}/build/venv/bin/python")
endif()
find_package(Python 3.11 REQUIRED COMPONENTS Interpreter Development.Module)
find_package(nanobind CONFIG REQUIRED PATHS "${Python_SITELIB}")

file(GLOB sources CONFIGURE_DEPENDS src/*.cc)
nanobind_add_module(gradmill_python NOMINSIZE PROTECT_STACK NB_SUPPRESS_WARNINGS NB_DOMAIN gradmill ${sources})
gradmill_compile_together(gradmill_python)
target_link_libraries(gradmill_python PRIVATE gradmill_client gradmill_warnings)

# Export only the entry point: other extensions have their own copies of Thrift, protobuf and fmt.
file(CONFIGURE OUTPUT exports.map CONTENT "{ global: PyInit__core; local: *; };\n")
target_link_options(gradmill_python PRIVATE "LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map")

# With this build directory on PYTHONPATH, the package can be imported without installing it.
set(package "${CMAKE_CURRENT_BINARY_DIR}/gradmill")
set_target_properties(gradmill_python PROPERTIES OUTPUT_NAME _core LIBRARY_OUTPUT_DIRECTORY "${package}")
configure_file(build_tree_init.py.in "${package}/__init__.py" @ONLY)
file(CREATE_LINK ../../bin "${package}/bin" SYMBOLIC)
configure_file(gradmill-python.in "${PROJECT_BINARY_DIR}/bin/gradmill-python" @ONLY)

add_custom_target(gradmill_python_stub VERBATIM DEPENDS gradmill_python
  COMMAND "${Python_EXECUTABLE}" -B -m nanobind.stubgen --quiet --import . --module gradmill._core
          --output-file "${CMAKE_CURRENT_SOURCE_DIR}/gradmill/_core.pyi")

# The programs keep their names inside the package, so they find each other as in any installation.
install(TARGETS gradmill_python client coordinator compute_node
        LIBRARY DESTINATION gradmill COMPONENT python EXCLUDE_FROM_ALL
        RUNTIME DESTINATION gradmill/bin COMPONENT python EXCLUDE_FROM_ALL)

if(NOT GRADMILL_TESTS STREQUAL "none")
  add_subdirectory(tests)
endif()
