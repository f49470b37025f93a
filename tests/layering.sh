#!/usr/bin/env bash
# Fails on any include that points against the architecture. usage: tests/layering.sh SOURCE_DIR
set -euo pipefail
cd "$1/src"

# box: the boxes that it may include, besides itself.
declare -A may=(
  [base]=""
  [blob]="base"
  [ml]="base"
  [formats]="base ml"
  [table]="base formats"
  [exchange]="base formats ml table"
  [evaluation]="base formats ml protocol"
  [engine]="base evaluation exchange formats ml protocol table"
  [protocol]="base ml"
  [faults]="base protocol wire"
  [rpc]="base"
  [http]="base rpc"
  [wire]="base ml protocol table"
  [program]="base"
  [coordinator/core]="base ml protocol"
  [coordinator/ports]="base protocol coordinator/core"
  [coordinator/service]="base ml evaluation faults formats protocol wire coordinator/core coordinator/ports"
  [coordinator/store]="base blob ml formats protocol coordinator/core coordinator/ports"
  [coordinator/access]="base rpc wire coordinator/ports"
  [coordinator/web]="base engine evaluation exchange formats http ml protocol rpc table wire coordinator/access coordinator/adapter coordinator/ports coordinator/service"
  [coordinator/adapter]="base ml protocol rpc wire coordinator/access coordinator/core coordinator/ports coordinator/service"
  [coordinator/command_line]="base ml program coordinator/core coordinator/service coordinator/store coordinator/web"
  [coordinator/election]="base http program coordinator/store coordinator/web"
  [coordinator]="base faults formats ml program protocol rpc coordinator/core coordinator/service coordinator/store coordinator/access coordinator/adapter coordinator/web coordinator/command_line coordinator/election"
  [compute_node/worker]="base ml formats protocol compute_node/prediction"
  [compute_node/membership]="base protocol"
  [compute_node/prediction]="base ml formats protocol"
  [compute_node/adapter]="base faults ml protocol rpc wire compute_node/worker compute_node/membership compute_node/prediction"
  [compute_node/command_line]="base ml program compute_node/worker"
  [compute_node]="base faults ml program protocol rpc compute_node/worker compute_node/membership compute_node/prediction compute_node/adapter compute_node/command_line"
  [client/request]="base ml formats program protocol table engine"
  [client/link]="base protocol rpc wire"
  [client/files]="base protocol wire client/link"
  [client/report]="base evaluation ml formats program protocol table exchange engine wire client/request"
  [client/commands]="base evaluation ml formats program protocol table exchange engine client/request client/report client/files client/link rpc wire"
  [client/adapter]="base protocol rpc wire client/link"
  [client]="base program protocol client/request client/report client/commands client/link client/adapter"
)

# Sets `box` to the box of file $1; without a process of its own, since there are thousands of includes.
find_box() {
  case "$1" in
    coordinator/*/* | compute_node/*/* | client/*/*)
      box=${1#*/}
      box=${1%%/*}/${box%%/*}
      ;;
    *) box=${1%%/*} ;;
  esac
}

failures=0
while IFS=: read -r file include; do
  find_box "$file"
  from=$box
  case "$include" in
    \"*)
      find_box "${include//\"/}"
      to=$box
      [ "$from" = "$to" ] && continue
      if [[ -z ${may[$from]+known} || " ${may[$from]} " != *" $to "* ]]; then
        echo "src/$file includes $include: $from may not use $to"
        failures=1
      fi
      ;;
    "<thrift/"* | "<wire/"*)
      case "$file" in
        rpc/* | wire/* | client/* | */composition.cc | *_handler.h | *_handler.cc | *_link.cc | coordinator/service/*) ;;
        coordinator/adapter/checking_processor.h) ;;
        coordinator/access/* | coordinator/web/* | coordinator/ports/node_link.h | faults/fault_injector.h) ;;
        *) echo "src/$file includes $include: Thrift stays in the adapters"; failures=1 ;;
      esac
      ;;
    "<sqlite3"* | "<libpq"*)
      [ "$from" = coordinator/store ] ||
        { echo "src/$file includes $include: SQL stays in coordinator/store"; failures=1; }
      ;;
    "<onnx/"* | "<google/protobuf/"*)
      [ "$from" = exchange ] || { echo "src/$file includes $include: ONNX stays in exchange"; failures=1; }
      ;;
    "<curl/"* | "<pugixml"*)
      [ "$from" = blob ] || { echo "src/$file includes $include: S3 stays in blob"; failures=1; }
      ;;
    "<zip.h>")
      [ "$from" = formats ] || { echo "src/$file includes $include: files stay in formats"; failures=1; }
      ;;
    "<boost/program_options"*)
      [ "$from" = program ] || { echo "src/$file includes $include: options stay in program"; failures=1; }
      ;;
    "<boost/asio/"* | "<boost/beast/"*)
      [ "$file" = http/connection.cc ] || { echo "src/$file includes $include: Beast stays in one source"; failures=1; }
      ;;
    "<boost/"*)
      [ "$file" = coordinator/service/statistics/duration_sketch.cc ] ||
        { echo "src/$file includes $include: Boost stays in program and the sketch of durations"; failures=1; }
      ;;
  esac
done < <(grep -rnoE --include='*.h' --include='*.cc' '^#include [<"][^>"]+[>"]' . |
  sed -E 's,^\./,,; s/:[0-9]+:#include /:/')
exit $failures
