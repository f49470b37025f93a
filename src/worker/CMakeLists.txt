gradmill_sources(gradmill_model_jobs SOURCES process_usage.cc python.cc subprocess.cc worker_pool.cc worker_process.cc)
