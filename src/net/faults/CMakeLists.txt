gradmill_sources(gradmill_common_wire
  SOURCES corruption.cc fault_injector.cc)
