#!/usr/bin/env bash
# Runs one fuzz target from its seeds only, so that runs are repeatable. New inputs are saved in
# WORK_DIR/corpus. A failing input is saved in WORK_DIR, and its path is printed.
# usage: run_target.sh TARGET SEED_DIR WORK_DIR SECONDS
set -euo pipefail
target=$1 seeds=$2 work=$3 seconds=$4
rm -rf "$work/corpus"
mkdir -p "$work/corpus"

# LeakSanitizer 14 does not scan the stack of a thread that has the id of an earlier thread, so it
# reports that thread's locals as leaks. The servers' targets restart threads until the ids wrap
# around. They are checked only at exit, when their threads have ended: a leak fails the run and
# prints its stack trace, but saves no input.
check_each_input=1
if [[ $target == *_processor_fuzz ]]; then
  check_each_input=0
fi

# The quarantine is small because the memory limit applies to the whole process.
export ASAN_OPTIONS=quarantine_size_mb=16:allow_addr2line=1
export UBSAN_OPTIONS=print_stacktrace=1:allow_addr2line=1
exec "$target" -seed=1 -max_total_time="$seconds" -max_len=4096 -timeout=20 \
  -rss_limit_mb=512 -malloc_limit_mb=64 -entropic_scale_per_exec_time=1 \
  -detect_leaks="$check_each_input" -print_final_stats=1 -artifact_prefix="$work/" \
  "$work/corpus" "$seeds"
