gradmill_test(faults_test unit
  SOURCES corruption_test.cc fault_injector_test.cc
  LINK gradmill_common)
