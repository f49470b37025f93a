#!/usr/bin/env bash
# Fails on any #include that violates the architecture. usage: tests/layering.sh SOURCE_DIR
set -euo pipefail
cd "$1"

# Each layer, and the layers that it may include besides itself and base. A file belongs to the deepest
# listed directory that contains it. `gradmill` is the public API in include/.
models="base/formats ml model model/evaluation model/formats model/pretrained protocol table"
c=coordinator
declare -A allowed=(
  [gradmill]=""
  [examples]="gradmill"
  [base]=""
  [base/formats]=""
  [base/program]=""
  [blob]=""
  [ml]=""
  [table]="base/formats ml worker"
  [protocol]="ml"
  [worker]="base/formats"
  [model/formats]="base/formats ml protocol"
  [model/pretrained]="$models worker"
  [model/evaluation]="base/formats ml model/formats protocol table"
  [model/exchange]="ml model/formats table"
  [model]="$models"
  [job]="$models"
  [engine]="$models job model/exchange"
  [engine/api]="$models engine gradmill model/exchange"
  [wire]="ml protocol table"
  [net/rpc]=""
  [net/http]="net/rpc"
  [net/pki]="net/rpc protocol wire"
  [net/faults]="protocol wire"
  [rest]="$models engine model/exchange net/http net/rpc wire"
  [model_server]="$models model/exchange net/http net/rpc rest wire"
  # The registry is part of the scheduler's layer: the two share the record types.
  [$c/scheduler]="job ml protocol $c/registry"
  [$c/registry]="ml protocol $c/scheduler"
  [$c/ports]="protocol $c/scheduler"
  [$c/store]="blob job ml model/formats protocol $c/ports $c/scheduler"
  [$c/service]="$models engine job net/faults wire $c/ports $c/registry $c/scheduler"
  [$c/serving]="model model/evaluation protocol $c/ports $c/scheduler $c/service"
  [$c/access]="net/pki net/rpc wire $c/ports"
  [$c/adapter]="net/rpc protocol wire $c/access $c/ports $c/service $c/serving"
  [$c/api]="$models engine model/exchange net/http net/rpc rest wire $c/access $c/adapter $c/ports $c/service
            $c/serving"
  [$c/autoscale]="worker $c/scheduler"
  [$c/command_line]="$c/access base/program ml $c/api $c/autoscale $c/scheduler $c/service $c/serving $c/store"
  [$c/election]="base/program net/http rest $c/store"
  [$c]="base/formats base/program ml net/faults net/pki net/rpc protocol $c/access $c/adapter $c/api $c/command_line
        $c/autoscale $c/election $c/service $c/serving $c/store"
  [compute_node/worker]="job ml model protocol worker"
  [compute_node/membership]="protocol"
  [compute_node/adapter]="net/faults net/pki net/rpc protocol wire compute_node/membership compute_node/worker"
  [compute_node/command_line]="base/program ml net/pki protocol compute_node/worker"
  [compute_node]="base/program engine ml model/pretrained net/faults net/rpc compute_node/adapter
                  compute_node/command_line compute_node/membership compute_node/worker"
  [client/login]="net/pki"
  [client/request]="$models base/program engine client/login"
  [client/link]="engine model net/rpc protocol wire"
  [client/files]="$models engine model/exchange wire client/link"
  [client/report]="$models base/program engine model/exchange wire client/request"
  [client/commands]="$models base/program engine model/exchange net/pki net/rpc wire client/adapter client/files
                     client/link client/login client/report client/request model_server net/http rest"
  [client/adapter]="net/rpc protocol wire client/link client/login"
  [client/api]="$models engine engine/api gradmill wire client/adapter client/files client/link client/login"
  [client]="base/program protocol client/adapter client/commands client/link client/login client/report client/request"
)

# Sets `layer` to the layer of path $1. Avoids a subshell, because there are thousands of includes.
find_layer() {
  layer=${1%/*}
  while [[ $layer == */* && -z ${allowed[$layer]+listed} ]]; do
    layer=${layer%/*}
  done
}

# Succeeds if file $1 may include the project header $2.
may_include() {
  find_layer "$1"
  local from=$layer
  find_layer "$2"
  [[ -n ${allowed[$from]+listed} ]] || return 1
  [[ $layer == "$from" || " ${allowed[$from]} " == *[[:space:]]"$layer"[[:space:]]* ||
     ($layer == base && $from != @(gradmill|examples)) || $2 == gradmill/@(diagnostic|error|?(evaluation_)options|explanation|leaderboard|network_types|progress).h ]]
}

# Succeeds if file $1 may include the third-party or generated header $2.
may_use_library() {
  case $2 in
    thrift/* | wire/*)
      [[ $1 == @(client|model_server|net/faults|net/pki|net/rpc|rest|wire|*/adapter|$c/access|$c/api|$c/election|$c/service)/* ||
         $1 == @(*/composition.cc|$c/ports/node_link.h|$c/serving/remote_predictor.cc) ]] ;;
    openssl/ssl.h) [[ $1 == net/rpc/* ]] ;;
    sqlite3* | libpq*) [[ $1 == $c/store/sql/* ]] ;;
    onnx/* | google/protobuf/*) [[ $1 == model/exchange/* ]] ;;
    curl/*) [[ $1 == @(blob/*|$c/autoscale/kubernetes.cc) ]] ;;
    pugixml*) [[ $1 == blob/* ]] ;;
    zip.h) [[ $1 == base/formats/* ]] ;;
    # Boost is slow to compile, so it stays in a few source files.
    boost/program_options*) [[ $1 == base/program/*.cc ]] ;;
    boost/histogram/*) [[ $1 == $c/service/statistics/duration_sketch.cc ]] ;;
    boost/*) [[ $1 == @(net/http/beast.h|$c/service/job_computations.cc) ]] ;;
  esac
}

status=0
while IFS=: read -r path include; do
  file=${path#src/}
  check=may_use_library
  [[ $include == \"* ]] && check=may_include
  if ! $check "${file#include/}" "${include:1:-1}"; then
    echo "$path may not include $include"
    status=1
  fi
done < <(grep -roE --include='*.h' --include='*.cc' '^#include [<"][^>"]+[>"]' src include examples |
  sed 's/:#include /:/')

if grep -rnE '[jJ]son::(sax_)?parse\([^)]' src --exclude json_text.cc; then
  echo "use the functions of base/json_text.h, because each call of the template costs seconds to compile"
  status=1
fi

# The Python extension may include only the public API and its own headers.
if grep -rP '^#include "(?!gradmill/)[^"]*/' python/src; then
  echo "python/src may include only the headers in include/gradmill"
  status=1
fi
exit $status
