gradmill_library(
  USES base
  WARM process_usage.cc python.cc subprocess.cc worker_pool.cc worker_process.cc)
