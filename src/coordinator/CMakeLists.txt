gradmill_library(
  USES base/program coordinator/store coordinator/api
  LINK CURL::libcurl gradmill_wire_types PkgConfig::Thrift
  COLD auto_tls.cc autoscaling.cc composition.cc protection.cc autoscale/autoscaler.cc autoscale/kubernetes.cc
       autoscale/scaling_policy.cc autoscale/slurm.cc command_line/auto_tls_options.cc command_line/autoscale_options.cc
       command_line/backup_command.cc command_line/command_line.cc command_line/store_location.cc
       election/leader_election.cc election/restart.cc election/standby_handler.cc)
gradmill_program(coordinator gradmill_coordinator)
