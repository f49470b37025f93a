gradmill_sources(gradmill_common
  SOURCES corruption.cc fault_injector.cc)
