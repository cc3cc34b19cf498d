# Runs the stages of .ci/run and .ci/campaign, counts their tests and prints the summary.

scratch=$(mktemp -d)
background_jobs=()
GRACE_SECONDS=15
trap 'for job in "${background_jobs[@]}"; do end_group "$job"; done; rm -rf "$scratch"' EXIT
touch "$scratch"/{began,mark,notes,summary,classes,skipped}

# Prints the comment at the beginning of a script.
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$1"; }

require_known() { # known names, names
  local name
  for name in "${@:2}"; do
    [[ " $1 " == *" $name "* ]] || { echo "there is no '$name': choose from $1" >&2; exit 2; }
  done
}

# Says now and in the summary what was not tested.
note() {
  echo "!!!! $1"
  echo "$1" >>"$scratch/notes"
}

# Runs a script whose exit code 77 says that this machine lacks something for it.
if_possible() { # note for that case, script, arguments
  local status=0
  "${@:2}" || status=$?
  [ $status = 77 ] || return $status
  note "$1"
}

maven() { mvn -B -ntp "$@"; }

# The reports that the running stage has written.
reports() {
  local until=()
  [ ! -e "$scratch/ended" ] || until=(! -newer "$scratch/ended")
  find . "$scratch" -path '*/target/surefire-reports/TEST-*.xml' -newer "$scratch/mark" "${until[@]}"
}

# Prints a line for each test class of the running stage: seconds, tests run, failed, skipped, name.
classes() {
  reports | while read -r report; do
    grep -m 1 '<testsuite ' "$report" | awk -v name="$(basename "$report" .xml)" '
      function of(key) { return match($0, " " key "=\"[0-9.]+") ? substr($0, RSTART + length(key) + 3, RLENGTH - length(key) - 3) : 0 }
      { sub(/^TEST-(org.flotilladb.)?/, "", name); print of("time"), of("tests") - of("skipped"), of("failures") + of("errors"), of("skipped"), name }'
  done
}

# Prints a line for each skipped test of the running stage: Class#method, and the reason.
skipped_tests() {
  reports | while read -r report; do
    awk -v class="$(basename "$report" .xml | sed 's/.*\.//')" '
      /<testcase / { method = $0; sub(/.*<testcase name="/, "", method); sub(/[^A-Za-z0-9].*/, "", method) }
      /^ *<skipped/ {
        sub(/^ *<skipped( message="| type="[^"]*"><!\[CDATA\[[^ ]* )?(Assumption failed: )?/, ""); sub(/"( type=.*|\/>)$/, ""); sub(/^.* ==&gt; /, "")
        print class "#" method ": " $0
      }' "$report"
  done
}

# Starts a function in a process group of its own, which ends with this script at the latest.
start_group() { # function
  : >"$scratch/$1.code"
  set -m
  (set +e; (set -e; "$1"); echo $? >"$scratch/$1.code") </dev/null &
  set +m
  background_jobs+=($!)
  disown
}

# Scripts get some time to end what they have started outside the group. Paused processes end only by SIGKILL.
end_group() { # process group
  local deadline=$((SECONDS + GRACE_SECONDS))
  kill -- "-$1" 2>/dev/null || return 0
  while ((SECONDS < deadline)) && kill -0 -- "-$1" 2>/dev/null; do sleep 0.2; done
  kill -9 -- "-$1" 2>/dev/null || true
}

# Starts a function beside the stages, and keeps its output for await_background.
start_background() { # function
  [ -e "$scratch/$1.log" ] || start_group "$1" >"$scratch/$1.log" 2>&1
}

# A background function then gets only the time that the stages leave.
yield_processors() { renice -n 19 -p $BASHPID >/dev/null; }

await_background() { # function
  until [ -s "$scratch/$1.code" ]; do sleep 0.2; done
  cat "$scratch/$1.log"
  return "$(<"$scratch/$1.code")"
}

# Runs the function of a stage, and sets result to ok, FAILED or cut. A stage that runs tests must run at least one.
stage() { # name, function, seconds after which it is cut off (0: never)
  local begin=$SECONDS limit=${3:-0} run failed skipped
  echo "==== $1"
  touch "$scratch/mark"
  rm -f "$scratch"/{expects-tests,ended}
  start_group "$2"
  while kill -0 $! 2>/dev/null && ((limit == 0 || SECONDS - begin < limit)); do sleep 0.2; done
  if kill -0 $! 2>/dev/null; then
    result='cut'
    # The tests that this ends could be reported as failed.
    touch "$scratch/ended"
    end_group $!
  elif [ "$(<"$scratch/$2.code")" = 0 ]; then
    result=ok
  else
    result=FAILED
  fi
  unset 'background_jobs[-1]'
  read -r run failed skipped < <(classes | sed "s/$/ $1/" | tee -a "$scratch/classes" |
    awk '{ run += $2; failed += $3; skipped += $4 } END { print run + 0, failed + 0, skipped + 0 }')
  skipped_tests >>"$scratch/skipped"
  if [ "$result" = ok ] && [ -e "$scratch/expects-tests" ] && [ "$run" = 0 ]; then
    echo 'the stage has run no test' >&2
    result=FAILED
  fi
  [ "$failed" = 0 ] || result=FAILED
  echo "$1 $result $((SECONDS - begin)) $run $failed $skipped" >>"$scratch/summary"
  echo "==== $1: $result after $((SECONDS - begin)) s; $run tests run, $failed failed, $skipped skipped"
}

tests() { # options of Maven
  touch "$scratch/expects-tests"
  maven test -Ptagged-tests "$@"
}

WRITE_CLASS_PATHS=(dependency:build-classpath -Dmdep.outputFile=target/test.classpath)

write_class_paths() {
  [ tools/target/test.classpath -nt "$scratch/began" ] || maven -q test-compile "${WRITE_CLASS_PATHS[@]}"
}

# Runs one test without Maven, which needs longer to start than many a test. It needs write_class_paths.
single_test() { # module, Class or Class#method, options of Java
  local root=$PWD
  (cd "$1" && java -ea --enable-native-access=ALL-UNNAMED -Xmx1500m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote \
    -Dflotilla.root="$root" -Dflotilla.failPoints=true -Duser.timezone=UTC "${@:3}" \
    -cp "target/test-classes:target/classes:$(<target/test.classpath)" org.flotilladb.base.SingleTestRun "$2")
}

summary() {
  if [ -s "$scratch/classes" ]; then
    printf '\n%6s %6s  %-13s %s\n' s tests stage 'slowest test classes'
    sort -rn "$scratch/classes" | awk 'NR <= 20 { printf "%6.1f %6d  %-13s %s\n", $1, $2, $6, $5 }'
  fi
  echo
  awk 'BEGIN { row = "%-13s %-6s %6s %7s %7s %7s\n"; printf row, "stage", "", "s", "run", "failed", "skipped" }
    { printf row, $1, $2, $3, $4, $5, $6; s += $3; run += $4; failed += $5; skipped += $6 }
    END { printf row, "all", "", s, run, failed, skipped }' "$scratch/summary"
  sort -u "$scratch/skipped" | sed 's/^/!!!! skipped /'
  sed 's/^/!!!! /' "$scratch/notes"
}
