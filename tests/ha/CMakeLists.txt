# Standby coordinators, scheduling, files, backup and restore, with real processes and PostgreSQL.
function(gradmill_ha_test name)
  add_test(NAME ${configuration}.ha.${name} COMMAND ${python} -B ${ARGN}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(${configuration}.ha.${name} PROPERTIES LABELS system COST 50 TIMEOUT 900
    ENVIRONMENT "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin;PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts/support")
endfunction()

gradmill_ha_test(auto_tls -m unittest --buffer auto_tls_test)
gradmill_ha_test(cache -m unittest --buffer cache_test)
gradmill_ha_test(failover -m unittest --buffer failover_test)
gradmill_ha_test(files -m unittest --buffer files_test)
gradmill_ha_test(login -m unittest --buffer login_test own_cluster_test)
gradmill_ha_test(scheduling -m unittest --buffer scheduling_test)
if(NOT only_threads)
  gradmill_ha_test(store -m unittest --buffer backup_test bad_input_test)
  gradmill_ha_test(upgrade -m unittest --buffer upgrade_test)
endif()
if(configuration STREQUAL "release")
  gradmill_ha_test(large_table -m unittest --buffer large_table_test)
  gradmill_ha_test(chaos chaos.py --minutes 0.1)
  gradmill_suite(chaos TESTS release.ha.chaos)
endif()
