# Shared by .ci/compatibility and .ci/upgrade: a scratch directory, the command line of any build, and a cluster of three
# nodes. The caller sets first_port and commit.
scratch=$(mktemp -d)
jvm=(java -ea:org.flotilladb... -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1)
addresses=(127.0.0.1:$first_port 127.0.0.1:$((first_port + 1)) 127.0.0.1:$((first_port + 2)))
nodes=$(IFS=,; echo "${addresses[*]}")
# The limits are for failures only. A slow machine stays far below them.
cluster="jdbc:flotilla://$nodes/main;OPERATION_TIMEOUT_MS=300000"
WAIT_LIMIT_SECONDS=300
declare -A pid=()

end() {
  local code=$?
  stop KILL "${!pid[@]}"
  if [ $code != 0 ]; then find "$scratch" -maxdepth 1 -name '*.log' -exec tail -v -n 30 {} + >&2; fi
  rm -rf "$scratch"
  exit $code
}
trap end EXIT

fail() {
  echo "$1" >&2
  exit 1
}

# The commits that lack a feature are listed, so a further commit needs no change here.
has_backup_schedules() { [[ ${commit:?} != 21339fb && $commit != 537623e ]]; }
has_changes() { has_backup_schedules && [ "$commit" != 71d5b55e ]; }
has_layouts() { has_changes && [ "$commit" != eea2778a ]; }
has_runs() { has_layouts; }

# Dozens of JVMs start, most of them with the classes that ./flotilla has prepared for sharing. Those of an earlier commit ignore the file.
share_classes() { jvm+=(-XX:SharedArchiveFile="$(ls -t "$PWD"/target/flotilla/classes-*.jsa | head -n 1)" '-Xlog:cds*=off'); }

# Verification takes a quarter of a start. Only the programs that link against another build need it.
UNVERIFIED=(-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote)

flotilla() { "${jvm[@]}" "${UNVERIFIED[@]}" -cp "$1" org.flotilladb.server.cli.Main "${@:2}"; } # class path, arguments

start() { # class path, index, options
  rm -f "$scratch/n$2.started"
  "${jvm[@]}" "${UNVERIFIED[@]}" -cp "$1" org.flotilladb.server.cli.Main server --data "$scratch/data/n$2" --listen "${addresses[$2]}" \
    --peers "$nodes" "${@:3}" >"$scratch/n$2.started" 2>>"$scratch/n$2.log" &
  pid[$2]=$!
}

stop() { # signal, keys of pid
  local key
  for key in "${@:2}"; do
    kill -"$1" "${pid[$key]}" 2>/dev/null || true
    wait "${pid[$key]}" 2>/dev/null || true
    unset "pid[$key]"
  done
}

# Repeats a command until it succeeds. Fails at once if one of the started processes has ended.
await() { # command
  local deadline=$((SECONDS + WAIT_LIMIT_SECONDS)) key
  until "$@" >"$scratch/await.log" 2>&1; do
    for key in "${!pid[@]}"; do kill -0 "${pid[$key]}" 2>/dev/null || fail "process $key has ended: see its log below"; done
    [ $SECONDS -lt $deadline ] || fail "no success within $WAIT_LIMIT_SECONDS s: see await.log below"
    sleep 0.2
  done
}

# A node prints one line when it has opened its directory and listens.
await_start() { # indexes
  local index
  for index in "$@"; do await test -s "$scratch/n$index.started"; done
}
