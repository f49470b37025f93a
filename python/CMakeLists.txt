# The extension gradmill._core. The interpreter and nanobind come from build/tools, which
# `scripts/support/install-python-packages --tools` provides. Its real path is the same in every checkout.
file(REAL_PATH "${PROJECT_SOURCE_DIR}/build/tools" tools)
set(Python_EXECUTABLE "${tools}/bin/python")
find_package(Python 3.14 REQUIRED COMPONENTS Interpreter Development.Module)
find_package(nanobind CONFIG REQUIRED PATHS "${Python_SITELIB}")

# In nanobind's split mode, the module uses only Python's stable ABI, so one build serves every version from 3.14 on.
# The version-specific code is in the package nanobind-backend.
file(GLOB sources CONFIGURE_DEPENDS src/*.cc)
nanobind_add_module(gradmill_python NOMINSIZE PROTECT_STACK NB_SUPPRESS_WARNINGS NB_DOMAIN gradmill
                    BACKEND_MODULE nanobind_backend STABLE_ABI_VERSION 3.14 ${sources})
gradmill_compile_together(gradmill_python)
target_compile_options(gradmill_python PRIVATE ${GRADMILL_WARM_FLAGS})
gradmill_link(gradmill_python gradmill_client_sdk gradmill_warnings)

# Export only the entry point: other extensions have their own copies of Thrift, protobuf and fmt.
file(CONFIGURE OUTPUT exports.map CONTENT "{ global: PyInit__core; local: *; };\n")
target_link_options(gradmill_python PRIVATE "LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map")

# With this build directory on PYTHONPATH, the package can be imported without installing it.
set(package "${CMAKE_CURRENT_BINARY_DIR}/gradmill")
set_target_properties(gradmill_python PROPERTIES OUTPUT_NAME _core LIBRARY_OUTPUT_DIRECTORY "${package}")
configure_file(build_tree_init.py.in "${package}/__init__.py" @ONLY)
file(CREATE_LINK ../../bin "${package}/bin" SYMBOLIC)

add_custom_target(gradmill_python_stub VERBATIM DEPENDS gradmill_python
  COMMAND "${Python_EXECUTABLE}" -B -m nanobind.stubgen --quiet --import . --module gradmill._core
          --output-file "${CMAKE_CURRENT_SOURCE_DIR}/gradmill/_core.pyi")

# The programs keep their names inside the package, so they find each other as in any installation.
install(TARGETS gradmill_python client coordinator compute_node
        LIBRARY DESTINATION gradmill COMPONENT python EXCLUDE_FROM_ALL
        RUNTIME DESTINATION gradmill/bin COMPONENT python EXCLUDE_FROM_ALL)
