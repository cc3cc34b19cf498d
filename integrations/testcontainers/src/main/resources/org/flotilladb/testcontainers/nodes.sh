#!/bin/bash
# Runs the nodes of a FlotillaContainer as processes. The container outlives a stopped node, so its mapped ports stay the same.
#   run [OPTION ...]   the main process, with further options of `flotilla server`
#   start NODE ...     returns when the nodes run, and all are ready unless one is stopped
#   stop NODE SIGNAL   returns when the process has ended
# NODE_COUNT and NODE_HOST describe the cluster. The caller limits the time of start and stop.
nodes=$(seq "$NODE_COUNT")
state=/tmp/flotilla-node

supervise() { # node, options
  local code
  while true; do
    while [ -e "$state-$1.stopped" ]; do sleep 0.1; done
    flotilla server --data "/data/$1" --listen "0.0.0.0:741$1" --advertise "$NODE_HOST:741$1" --peers "$peers" --insecure \
      --http "127.0.0.1:742$1" "${@:2}" > >(sed -u "s/^/node $1: /") 2>&1 &
    echo $! >"$state-$1.pid"
    wait $! 2>/dev/null
    code=$?
    if [ ! -e "$state-$1.stopped" ]; then
      echo "node $1 has ended with the exit code $code, so the container ends"
      return $code
    fi
    rm "$state-$1.pid"
  done
}

answers() ( # node, path
  exec 3<>"/dev/tcp/127.0.0.1/742$1" && printf 'GET /%s HTTP/1.0\r\n\r\n' "$2" >&3 && read -r _ status _ <&3 && [ "$status" = 200 ]
) 2>/dev/null

await() { # path, nodes
  for node in "${@:2}"; do
    until answers "$node" "$1"; do sleep 0.1; done
  done
}

case $1 in
  run)
    peers=$(seq -s , -f "$NODE_HOST:741%g" "$NODE_COUNT")
    for node in $nodes; do supervise "$node" "${@:2}" & done
    wait -n
    ;;
  start)
    for node in "${@:2}"; do rm -f "$state-$node.stopped"; done
    await live "${@:2}"
    compgen -G "$state-*.stopped" >/dev/null || await ready $nodes
    ;;
  stop)
    touch "$state-$2.stopped"
    [ ! -e "$state-$2.pid" ] || kill -"$3" "$(<"$state-$2.pid")"
    while [ -e "$state-$2.pid" ]; do sleep 0.1; done
    ;;
esac
