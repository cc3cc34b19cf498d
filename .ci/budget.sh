# Compares the processor times of the stages of .ci/run with the shares in .ci/budget.

# The mean time of .ci/Calibration.java during a run, on the machine on which the shares were measured.
CALIBRATION_MS=55
# A test that takes longer than this when it runs alone belongs to the campaign.
TEST_LIMIT_SECONDS=50

# Writes each time with the stage that is running.
calibration() {
  java -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 .ci/Calibration.java |
    while read -r ms; do echo "$ms $(<"$scratch/mark")"; done >"$scratch/calibration"
}

start_calibration() { start_background calibration; }

# Runs a function whose time no share covers, because most runs skip it.
unbudgeted() { # function
  timed "$scratch/unbudgeted" "$name" "$1"
}

# Prints seconds and share. The tests of verify and tagged count for their modules, and the rest of these stages for the build.
used_shares() {
  local stage
  {
    cat "$scratch/times"
    [ ! -e "$scratch/unbudgeted" ] || sed 's/^/-/' "$scratch/unbudgeted"
    for stage in verify tagged; do
      [ ! -e "$scratch/$stage.tests" ] || awk -v stage=$stage '{ print $1, stage "/" $2; print -$1, stage }' "$scratch/$stage.tests"
    done
  } | awk '{ used[$2] += $1 } END { for (share in used) print used[share], share }' | sort -k 2
}

# The speed of a machine may change within minutes, so a stage that it has slowed down more than the whole run gets its own factor.
check_shares() { # slowdown of the whole run
  local share used limit
  used_shares | awk -v slowdown="$1" -v usual=$CALIBRATION_MS -v over="$scratch/over" '
    BEGIN { row = "%-22s %6s %6s %s\n"; printf row, "share", "used", "of", "" }
    FILENAME ~ /calibration$/ { samples[$2]++; sum_ms[$2] += $1; next }
    FILENAME != "-" { if ($1 == "total") total = $2; else if (/^[a-z]/ && $1 != "long") { limit[$1] = $2; sum += $2 }; next }
    {
      split($2, stage, "/")
      own = samples[stage[1]] ? sum_ms[stage[1]] / samples[stage[1]] / usual : 1
      used = $1 / (own > slowdown ? own : slowdown)
      is_over = used > 1.1 * limit[$2] + 3
      if (is_over) print $2, int(used + 0.5), limit[$2] + 0 >over
      if (is_over || limit[$2] > 0) printf row, $2, int(used + 0.5), limit[$2] + 0, is_over ? "EXCEEDED" : ""
    }
    END { if (sum > total) { print "the shares of .ci/budget add up to " sum ", which is more than the total"; exit 1 } }' \
    "$scratch/calibration" .ci/budget -
  [ -s "$scratch/over" ] || return 0
  while read -r share used limit; do
    note "$share has used $used s, and its share is $limit s: make it cheaper, or take the time from another share"
    [[ $share != */* ]] || awk -v module="${share#*/}" '$2 == module { print $1, "s", $3 }' "$scratch/${share%/*}.tests" | sort -rn | sed -n '1,5s/^/  /p'
  done <"$scratch/over"
  return 1
}

# A test that waits uses no processor. Other tests may have slowed it down, so it gets a second run alone.
check_long_tests() { # slowdown
  local module test begin seconds
  again() { single_test "$module" "$test" </dev/null; }
  while read -r module test; do
    ! grep -qx "long $test" .ci/budget || continue
    begin=$SECONDS
    timed "$scratch/again" again again
    # A slow machine prolongs only the part in which the test computes.
    seconds=$(awk -v all=$((SECONDS - begin)) -v slowdown="$1" '{ used = $1 < all ? $1 : all } END { print int(all - used + used / slowdown) }' "$scratch/again")
    [ "$seconds" -le $TEST_LIMIT_SECONDS ] || { note "$test takes $seconds s, and the limit is $TEST_LIMIT_SECONDS s"; return 1; }
  done < <(awk -v limit=$TEST_LIMIT_SECONDS '$1 > limit { print $2, $3 }' "$scratch/methods" | sort -u)
}

run_budget() {
  local slowdown
  slowdown=$(awk -v usual=$CALIBRATION_MS '{ sum += $1 } END { print (NR && sum > NR * usual ? sum / NR / usual : 1) }' "$scratch/calibration")
  echo "seconds of processor time, divided by $slowdown or more for the speed of this machine"
  check_shares "$slowdown"
  check_long_tests "$slowdown"
}
