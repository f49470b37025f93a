#!/usr/bin/env bash
# Fails on any #include that violates the architecture. usage: tests/layering.sh SOURCE_DIR
set -euo pipefail
shopt -s extglob
cd "$1"

# Every folder with C++ files, and the folders that it may include besides itself and `base`. A subfolder inherits
# nothing from its parent. A module is a top-level folder with its subfolders: `ml/*` grants the whole module `ml`,
# and is valid only in the entries of other modules. `gradmill` is the public API in include/.
c=coordinator
declare -A allowed=(
  [gradmill]=""
  [examples/cpp]="gradmill"
  [base]=""
  [base/formats]=""
  [base/program]=""
  [blob]=""
  [worker]="base/formats"

  [ml]="ml/crosses ml/ensemble ml/gradient ml/inputs ml/kernel ml/learners/cnn ml/learners/mlp ml/learners/trees ml/metrics
        ml/numerics ml/training"
  [ml/crosses]="ml ml/numerics"
  [ml/ensemble]="ml ml/gradient ml/inputs ml/metrics ml/numerics ml/threads ml/training"
  [ml/gradient]="ml ml/inputs ml/kernel ml/numerics ml/threads"
  [ml/inputs]="ml ml/kernel ml/numerics"
  [ml/kernel]="ml/numerics"
  [ml/learners/cnn]="ml ml/ensemble ml/learners/mlp ml/metrics ml/numerics ml/rounds ml/training"
  [ml/learners/mlp]="ml ml/ensemble ml/gradient ml/inputs ml/numerics ml/rounds ml/threads ml/training"
  [ml/learners/trees]="ml ml/ensemble ml/inputs ml/metrics ml/numerics ml/rounds"
  [ml/metrics]="ml ml/numerics"
  [ml/network]="ml ml/gradient ml/kernel ml/metrics ml/numerics ml/threads ml/training"
  [ml/numerics]=""
  [ml/rounds]="ml ml/ensemble"
  [ml/threads]="ml/numerics"
  [ml/training]="ml ml/gradient ml/inputs ml/kernel ml/numerics ml/threads"

  [table]="table/profile table/read table/read/csv base/formats"
  [table/encode]="table table/profile table/read table/read/csv base/formats ml/*"
  [table/profile]="table table/read/csv base/formats"
  [table/read]="table table/read/csv table/read/formats base/formats"
  [table/read/csv]="table table/read base/formats"
  [table/read/formats]="table table/read table/read/csv base/formats worker"

  [protocol]="ml/*"
  [wire]="ml protocol table/profile"
  [net/faults]="protocol wire"
  [net/http]="net/rpc"
  [net/pki]="net/rpc protocol wire"
  [net/rpc]=""

  [model]="model/evaluation model/formats model/monitoring model/pretrained base/formats ml/* protocol table/*"
  [model/evaluation]="model/formats base/formats ml/* protocol table/encode"
  [model/exchange]="model/formats ml/* table/*"
  [model/explanation]="model model/formats base/formats ml/* table/profile"
  [model/formats]="base/formats ml/* protocol"
  [model/monitoring]="model model/formats base/formats ml/numerics protocol table/*"
  [model/pretrained]="model model/formats ml/* protocol worker"

  [job]="job/ensemble job/prediction job/rounds job/workflow ml/* model model/evaluation model/explanation model/formats
         model/monitoring model/pretrained protocol"
  [job/ensemble]="job job/rounds ml/ensemble ml/rounds model/evaluation model/formats protocol"
  [job/prediction]="job model/formats protocol"
  [job/rounds]="job ml/* protocol"
  [job/workflow]="job protocol"

  [pipeline]="pipeline/embed pipeline/evaluate pipeline/options pipeline/plan pipeline/predict pipeline/read
              pipeline/split pipeline/vision pipeline/workflow job/* model/exchange model/formats model/pretrained protocol
              table/*"
  [pipeline/embed]="pipeline/encode pipeline/options pipeline/read pipeline/split pipeline/workflow base/formats
                    job/prediction ml model/formats model/pretrained protocol"
  [pipeline/encode]="pipeline/plan pipeline/split base/formats job ml model/evaluation model/formats protocol table/*"
  [pipeline/evaluate]="pipeline/encode pipeline/options pipeline/plan pipeline/predict pipeline/read base/formats ml/*
                       model model/evaluation model/formats protocol table/*"
  [pipeline/options]="base/formats ml/* model/formats protocol table/*"
  [pipeline/plan]="pipeline/options pipeline/profile pipeline/read base/formats ml/* model model/formats
                   model/monitoring protocol table/*"
  [pipeline/predict]="pipeline/read base/formats job model model/evaluation model/formats model/monitoring protocol
                      table/*"
  [pipeline/profile]="pipeline/split base/formats ml/numerics model model/formats table/*"
  [pipeline/read]="pipeline/options base/formats model protocol table/*"
  [pipeline/split]="pipeline/read base/formats job/* ml/threads model protocol table/*"
  [pipeline/vision]="pipeline/embed pipeline/encode pipeline/options pipeline/plan pipeline/read pipeline/split
                     base/formats ml/learners/cnn model/formats model/pretrained protocol"
  [pipeline/workflow]="ml/crosses pipeline pipeline/encode pipeline/evaluate pipeline/predict pipeline/split job/prediction
                       model/monitoring protocol table/*"

  [api]="api/local base/formats gradmill ml/* model model/evaluation model/exchange model/explanation model/formats
         model/monitoring model/pretrained pipeline/* protocol table/*"
  [api/local]="blob job ml/threads model model/evaluation model/pretrained pipeline/* protocol table/*"
  [serving/model_server]="serving/rest serving/rest/inference model model/exchange model/formats model/monitoring
                          net/http net/rpc protocol wire"
  [serving/rest]="net/http net/rpc pipeline/options protocol wire"
  [serving/rest/inference]="serving/rest base/formats model model/evaluation model/exchange model/monitoring
                            net/http net/rpc pipeline/predict protocol table/* wire"

  [$c]="$c/access $c/adapter $c/api $c/autoscale $c/command_line $c/election $c/service $c/serving $c/store base/formats
        base/program blob ml/kernel net/faults net/pki net/rpc"
  [$c/access]="$c/ports net/pki net/rpc wire"
  [$c/adapter]="$c/access $c/ports $c/service $c/serving net/rpc protocol wire"
  [$c/api]="$c/access $c/adapter $c/api/live $c/api/routes $c/ports $c/service $c/serving model model/formats
            model/pretrained net/http net/rpc pipeline/* protocol serving/rest serving/rest/inference table/* wire"
  [$c/api/live]="$c/access $c/api $c/service $c/serving model/monitoring net/rpc serving/rest serving/rest/inference
                 wire"
  [$c/api/routes]="$c/api $c/api/live $c/service base/formats model/evaluation model/exchange model/formats
                   model/explanation model/pretrained pipeline/* protocol serving/rest table/profile table/read wire"
  [$c/autoscale]="$c/scheduler worker"
  [$c/command_line]="$c/access $c/api $c/autoscale $c/scheduler/policy $c/service $c/serving $c/store base/program
                     ml/kernel"
  [$c/election]="$c/store base/program net/http serving/rest"
  [$c/ports]="$c/scheduler protocol"
  [$c/registry]="ml/* protocol"
  [$c/scheduler]="$c/registry $c/scheduler/policy job ml protocol"
  [$c/scheduler/policy]="protocol"
  [$c/service]="$c/ports $c/registry $c/scheduler $c/service/statistics job ml/* model model/evaluation
                model/formats net/faults pipeline/* protocol wire"
  [$c/service/statistics]="$c/scheduler $c/service model/monitoring wire"
  [$c/serving]="$c/ports $c/scheduler $c/service $c/service/statistics model model/evaluation model/monitoring protocol"
  [$c/store]="$c/ports $c/scheduler $c/store/sql blob ml/* model/formats protocol"
  [$c/store/sql]="$c/store"

  [compute_node]="compute_node/adapter compute_node/command_line compute_node/membership compute_node/worker
                  base/program ml/* model/pretrained net/faults net/rpc pipeline"
  [compute_node/adapter]="compute_node/membership compute_node/worker blob net/faults net/pki net/rpc protocol wire"
  [compute_node/command_line]="compute_node/worker base/program ml/kernel net/pki protocol"
  [compute_node/membership]="protocol"
  [compute_node/worker]="blob job ml/* model protocol worker"

  [client]="client/adapter client/commands client/link client/request base/program"
  [client/adapter]="client/link client/login net/rpc wire"
  [client/api]="client/adapter client/files client/link client/login api gradmill pipeline/* protocol table/read wire"
  [client/commands]="client/adapter client/files client/link client/login client/report client/request api/local
                     base/formats base/program blob ml/* model model/evaluation model/exchange model/explanation
                     model/formats model/monitoring model/pretrained net/http net/pki net/rpc pipeline/* protocol
                     serving/model_server serving/rest table/* wire"
  [client/delay_load]=""
  [client/files]="client/link api/local blob model/exchange model/formats pipeline/* protocol table/* wire"
  [client/link]="model model/monitoring net/rpc pipeline/evaluate protocol wire"
  [client/login]="net/pki"
  [client/report]="blob client/request base/formats base/program ml/* model/evaluation model/exchange model/formats protocol
                   table/* wire"
  [client/request]="client/login base/formats base/program ml pipeline/* protocol table/*"
)

# Public headers that hold only shared types. Every folder may include them.
public_types='gradmill/@(diagnostic|error|?(evaluation_)options|explanation|leaderboard|network_types|progress).h'

# Succeeds if folder $1 may include the project header $2.
may_include() {
  local to=${2%/*}
  [[ -n ${allowed[$to]+listed} ]] || return 1
  # shellcheck disable=SC2053  # public_types is a pattern.
  [[ $to == "$1" || " ${allowed[$1]} " == *[[:space:]]@("$to"|"${to%%/*}/*")[[:space:]]* ||
     ($to == base && $1 != @(gradmill|examples/*)) || $2 == $public_types ]]
}

# Succeeds if file $1 may include the third-party or generated header $2.
may_use_library() {
  case $2 in
    thrift/* | wire/*)
      [[ $1 == @(client|net/faults|net/pki|net/rpc|serving/model_server|serving/rest|wire|*/adapter)/* ||
         $1 == $c/@(access|api|election|service)/* ||
         $1 == @(*/composition.cc|$c/ports/node_link.h|$c/serving/remote_predictor.cc) ]] ;;
    openssl/ssl.h) [[ $1 == net/rpc/* ]] ;;
    sqlite3* | libpq*) [[ $1 == $c/store/sql/* ]] ;;
    onnx/* | google/protobuf/*) [[ $1 == model/exchange/* ]] ;;
    curl/*) [[ $1 == @(blob/*|client/delay_load/*|$c/autoscale/kubernetes.cc) ]] ;;
    pugixml*) [[ $1 == blob/* ]] ;;
    zip.h) [[ $1 == base/formats/* ]] ;;
    # Boost is slow to compile, so it stays in a few source files.
    boost/program_options*) [[ $1 == base/program/*.cc ]] ;;
    boost/histogram/*) [[ $1 == $c/service/statistics/duration_sketch.cc ]] ;;
    boost/*) [[ $1 == @(net/http/beast.h|$c/service/job_computations.cc) ]] ;;
  esac
}

# Records that folder $1 includes folder $2, as an edge between the two siblings that contain them. For example,
# table/encode -> table/read/csv counts as table/encode -> table/read. A folder and its own subfolders may include
# each other, because registries and shared types live in the parent, so they get no edge.
declare -A edges=()
add_edge() {
  local from=$1/ to=$2/ parent=""
  [[ $from != "$to"* && $to != "$from"* ]] || return 0
  while [[ ${from%%/*} == "${to%%/*}" ]]; do
    parent+=${from%%/*}/
    from=${from#*/}
    to=${to#*/}
  done
  edges["$parent${from%%/*} $parent${to%%/*}"]=1
}

status=0
fail() {
  echo "$*"
  status=1
}

mapfile -t sources < <(find src include examples -type f | grep -E '\.(h|hpp|inc|cc|cpp)(\.in)?$' | sort)

# The table must match the tree.
declare -A folders=()
for path in "${sources[@]}"; do
  file=${path#@(src|include)/}
  folders[${file%/*}]=${path%/*}
done
for folder in "${!folders[@]}"; do
  [[ -n ${allowed[$folder]+listed} ]] ||
    fail "${folders[$folder]} has C++ files but is not listed; add it to 'allowed' in tests/layering.sh"
done
for folder in "${!allowed[@]}"; do
  [[ -n ${folders[$folder]+exists} ]] ||
    fail "$folder is listed but does not exist or has no C++ files; remove it from 'allowed' in tests/layering.sh"
  read -ra grants <<<"${allowed[$folder]//$'\n'/ }"
  for grant in "${grants[@]}"; do
    module=${grant%%/*}
    [[ -n ${allowed[$grant]+listed} || ($grant == "$module/*" && $module != "${folder%%/*}" && -d src/$module) ]] ||
      fail "the entry of $folder names $grant, which is neither a listed folder nor another whole module"
  done
done

# Check each include. The loop starts no subshell, because there are thousands of includes.
while IFS=: read -r path include; do
  file=${path#@(src|include)/}
  folder=${file%/*}
  header=${include:1:-1}
  if [[ -z ${allowed[$folder]+listed} ]]; then
    continue # The folder was reported above.
  elif [[ $include == \"* || -f src/$header || -f include/$header ]]; then
    may_include "$folder" "$header" || fail "$path may not include $include"
    add_edge "$folder" "${header%/*}"
  else
    may_use_library "$file" "$header" || fail "$path may not include $include"
  fi
done < <(grep -HoE '^#include [<"][^>"]+[>"]' "${sources[@]}" | sed 's/:#include /:/')

if ! cycles=$(printf '%s\n' "${!edges[@]}" | LC_ALL=C tsort 2>&1 >/dev/null); then
  fail "folders may not include each other, directly or through other folders:"
  echo "$cycles"
fi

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
