# gradmill_deployment_tests(TOPIC NAME…): the tests in each NAME_test.py. They use the whole machine.
function(gradmill_deployment_tests topic)
  cmake_parse_arguments(ARG "" "" "NEEDS" ${ARGN})
  foreach(name IN LISTS ARG_UNPARSED_ARGUMENTS)
    add_test(NAME deploy.${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
             COMMAND "${python}" -B -m pytest --verbose tests/deploy/${name}_test.py)
    set_tests_properties(deploy.${name} PROPERTIES RUN_SERIAL ON TIMEOUT 0)  # Each test has its own limit.
    gradmill_suite(deploy ${topic} NEEDS root debian/debootstrap debian/iproute2 debian/slirp4netns ${ARG_NEEDS}
                   TESTS deploy.${name})
  endforeach()
endfunction()

gradmill_deployment_tests(toolchain conda NEEDS solvers)
gradmill_deployment_tests(wheel wheel NEEDS release)
gradmill_deployment_tests(packages image join package release validation NEEDS deploy-tools)
gradmill_deployment_tests(clusters helm kubernetes slurm NEEDS deploy-tools)
gradmill_deployment_tests(platforms arm64 debian13 NEEDS deploy-tools)
