# Shared by .ci/compatibility and .ci/upgrade: a scratch directory, the command line of any build, and a cluster of three
# nodes. The caller sets first_port.
# Programs of this commit keep working, and its cluster upgrades under load.
BASELINE=c5a80720
scratch=$(mktemp -d)
jvm=(java -ea:org.flotilladb... --enable-native-access=ALL-UNNAMED -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
  -Dlogback.configurationFile=org/flotilladb/server/cli/logback-cli.xml)
addresses=(127.0.0.1:$first_port 127.0.0.1:$((first_port + 1)) 127.0.0.1:$((first_port + 2)))
nodes=$(IFS=,; echo "${addresses[*]}")
# The limits are for failures only. A slow machine stays far below them.
cluster="jdbc:flotilla://$nodes/main;OPERATION_TIMEOUT_MS=300000"
WAIT_LIMIT_SECONDS=300
declare -A pid=() questions=() answers=()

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

# Dozens of JVMs start, most of them with the class path in new. Those of an earlier commit ignore this archive. They would not ignore
# the AOT cache of ./flotilla, and would run the new classes.
share_classes() {
  local archive
  archive=$PWD/target/flotilla/classes-$(cksum <<<"${new:?} $(java -version 2>&1)" | cut -d ' ' -f 1).jsa
  if [ ! -e "$archive" ]; then
    "${jvm[@]}" -XX:ArchiveClassesAtExit="$scratch/classes.jsa" -cp "$new" org.flotilladb.server.cli.StartTraining </dev/null >/dev/null 2>&1
    mv "$scratch/classes.jsa" "$archive"
  fi
  jvm+=(-XX:SharedArchiveFile="$archive" '-Xlog:cds*=off')
}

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

compile() { javac -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -proc:none -nowarn -cp "$1" -d "$2" "${@:3}"; } # class path, folder, sources

# Starts a program that answers each line of its input with one line. Its working directory is the scratch directory.
start_program() { # name, class path, class, arguments
  local to from
  mkfifo "$scratch/$1".{in,out}
  (cd "$scratch" && exec "${jvm[@]}" "${UNVERIFIED[@]}" -cp "${@:2}" <"$1.in" >"$1.out" 2>"$1.log") &
  pid[$1]=$!
  exec {to}>"$scratch/$1.in" {from}<"$scratch/$1.out"
  questions[$1]=$to answers[$1]=$from
}

# Prints the answer of a program.
ask() { # name, line
  local answer
  echo "$2" >&"${questions[$1]}"
  read -r answer <&"${answers[$1]}" || fail "$1 has ended: $2"
  echo "$answer"
}

# Runs a command in the program Commands, which spares the start of a JVM.
command_of() { # name of the program, file to read, file to write, arguments
  local line
  line=$(IFS=$'\t'; echo "${*:2}")
  [ "$(ask "$1" "${line//$'\n'/ }")" = 0 ] || { echo "this has failed: flotilla ${*:4}" >&2; return 1; }
}
