package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Shows that the simulator can fail: with each seeded bug, the invariants detect a violation. Some bugs need certain
 * kinds of faults, which not every seed has. {@code -Dflotilla.bug=NAME} runs one bug.
 */
@Tag("bugs")
@Execution(ExecutionMode.CONCURRENT)
class SeededBugsTest {
    private static final Set<FaultKind> DRAWN = Set.of();
    private static final int MAX_SEEDS = 200;
    /** Bugs that need moving peers. */
    private static final List<String> MOVING = List.of(
            "install-not-noted",
            "change-epoch-unchecked",
            "removed-data-left",
            "snapshot-checksum-unchecked",
            "overlap-unchecked",
            "old-rows-kept",
            "bare-peer-takes-the-log",
            "merge-epoch-unchecked",
            "merge-learner-unseen",
            "corrupt-peer-goes-on",
            "placement-tombstone-forgotten",
            "safe-point-lost-by-merge",
            "safe-point-lost-by-snapshot");
    /** Bugs that need the decisions of the Placement Driver, which changes its own members and requests merges. */
    private static final List<String> DIRECTED =
            List.of("merge-epoch-unchecked", "merge-learner-unseen", "placement-tombstone-forgotten");

    static Stream<Arguments> bugs() {
        String only = System.getProperty("flotilla.bug");
        return all().filter(bug -> only == null || only.equals(bug.get()[0]));
    }

    private static Stream<Arguments> all() {
        return Stream.of(
                arguments("SYNC_IGNORED", DRAWN),
                arguments("SYNC_LATE", DRAWN),
                arguments("VOTE_FORGOTTEN", Set.of(FaultKind.DUEL)),
                arguments("answered-when-proposed", DRAWN),
                arguments("lease-kept", Set.of(FaultKind.LEADER_CUT_OFF, FaultKind.CLIENT_CUT_OFF, FaultKind.PAUSE)),
                arguments("replica-lease-kept", Set.of(FaultKind.PARTITION, FaultKind.PAUSE, FaultKind.LEADER_CUT_OFF)),
                arguments("unapplied-entries-unseen", DRAWN),
                arguments("newest-locks-unseen", DRAWN),
                arguments("moved-with-old-rows", DRAWN),
                arguments("closed-index-not-awaited", DRAWN),
                arguments("suspension-unseen", Set.of(FaultKind.SUSPEND)),
                arguments("locks-unseen", DRAWN),
                arguments("latches-unseen", DRAWN),
                arguments("max-ts-not-raised", DRAWN),
                arguments("block-version-kept", DRAWN),
                arguments("block-lock-unseen", DRAWN),
                arguments("block-row-of-later-batch", DRAWN),
                arguments("block-horizon-unseen", DRAWN),
                arguments("block-added-without-history", DRAWN),
                arguments("block-of-removed-range-kept", DRAWN),
                arguments("filter-key-unseen", DRAWN),
                arguments("known-free-of-locks", DRAWN),
                arguments("served-without-timestamp", Set.of(FaultKind.CRASH, FaultKind.LEADER_CUT_OFF)),
                arguments("rollback-record-missing", Set.of(FaultKind.CRASH, FaultKind.DELAY, FaultKind.LOSS)),
                arguments("epoch-unchecked-at-apply", DRAWN),
                arguments("push-not-written", DRAWN),
                arguments("missing-primary-is-rollback", DRAWN),
                arguments("unknown-as-failed", DRAWN),
                arguments("secondaries-before-primary", DRAWN),
                arguments("bulk-without-timestamp", DRAWN),
                arguments("parts-end-other-locks", DRAWN),
                arguments("parts-end-over-latches", DRAWN),
                arguments("parts-locks-unknown", DRAWN),
                arguments("run-over-versions", DRAWN),
                arguments("run-over-locks", DRAWN),
                arguments("run-over-latches", DRAWN),
                arguments("run-not-latched", DRAWN),
                arguments("run-span-cached", DRAWN),
                arguments("run-not-recent", DRAWN),
                arguments("run-closed-before-files", DRAWN),
                arguments("async-max-ts-unseen", DRAWN),
                arguments("async-latches-invisible", DRAWN),
                arguments("async-commit-ts-of-one-region", DRAWN),
                arguments("async-secondaries-unchecked", DRAWN),
                arguments("async-missing-is-rollback", DRAWN),
                arguments("async-commit-ts-of-one-part", DRAWN),
                arguments("async-failed-part-unseen", DRAWN),
                arguments("async-receipt-missing", DRAWN),
                arguments("async-locked-key-unlisted", DRAWN),
                arguments("async-latch-shared-with-itself", Set.of(FaultKind.REPETITION)),
                arguments("timestamp-request-joined", DRAWN),
                arguments(
                        "timestamp-bound-forgotten",
                        Set.of(FaultKind.WALL_CLOCK, FaultKind.PLACEMENT_CUT_OFF, FaultKind.CRASH)),
                arguments("fence-unchecked", DRAWN),
                arguments("fence-locks-unseen", DRAWN),
                arguments("fence-lost-by-split", DRAWN),
                arguments("fence-lost-by-merge", DRAWN),
                arguments("conflict-unseen", DRAWN),
                arguments("validation-skipped", DRAWN),
                arguments("validation-at-start", DRAWN),
                arguments("validation-max-ts-not-raised", DRAWN),
                arguments("validation-latches-unseen", DRAWN),
                arguments("validated-once", DRAWN),
                arguments("install-not-noted", Set.of(FaultKind.SNAPSHOT_CRASH, FaultKind.CRASH)),
                arguments("compacted-before-durable", Set.of(FaultKind.CRASH)),
                arguments("change-epoch-unchecked", DRAWN),
                arguments("removed-data-left", DRAWN),
                arguments("snapshot-checksum-unchecked", Set.of(FaultKind.SNAPSHOT_DAMAGE)),
                arguments("overlap-unchecked", Set.of(FaultKind.LEADER_CUT_OFF, FaultKind.PARTITION, FaultKind.PAUSE)),
                arguments("old-rows-kept", DRAWN),
                arguments("bare-peer-takes-the-log", DRAWN),
                arguments("merge-without-catching-up", DRAWN),
                arguments("merging-source-serves", DRAWN),
                arguments("merge-learner-unseen", Set.of(FaultKind.DELAY, FaultKind.LOSS, FaultKind.PAUSE)),
                arguments("merge-epoch-unchecked", Set.of(FaultKind.DELAY, FaultKind.LOSS, FaultKind.PAUSE)),
                arguments("removed-log-before-durable", Set.of(FaultKind.CRASH)),
                arguments("corrupt-peer-goes-on", Set.of(FaultKind.BIT_ROT)),
                arguments("checksum-at-another-index", DRAWN),
                arguments("removed-before-resolved", DRAWN),
                arguments("read-below-safe-point", DRAWN),
                arguments("closed-outcome-answered", DRAWN),
                arguments("range-removed-before-closed", DRAWN),
                arguments("first-part-removed-first", DRAWN),
                arguments("safe-point-lost-by-split", DRAWN),
                arguments("safe-point-lost-by-merge", DRAWN),
                arguments("safe-point-lost-by-snapshot", DRAWN),
                arguments(
                        "placement-tombstone-forgotten",
                        Set.of(FaultKind.PLACEMENT_CUT_OFF, FaultKind.PARTITION, FaultKind.DELAY)),
                arguments("lost-lock-unseen", Set.of(FaultKind.CRASH, FaultKind.LEADER_CUT_OFF)),
                arguments("lock-wait-kept", DRAWN),
                arguments("locks-not-handed-over", DRAWN),
                arguments("lock-copies-not-loaded", DRAWN),
                arguments("fence-passes-guard", DRAWN),
                arguments("guards-unchecked", Set.of(FaultKind.CLIENT_CUT_OFF, FaultKind.PAUSE)),
                arguments("guard-not-copied", Set.of(FaultKind.CRASH, FaultKind.LEADER_CUT_OFF, FaultKind.PAUSE)),
                arguments("repeat-is-conflict", Set.of(FaultKind.LOSS, FaultKind.DELAY)),
                arguments("unique-by-read", DRAWN),
                arguments("early-reads-unchecked", DRAWN),
                arguments("renewal-keys-unchecked", DRAWN),
                arguments("changes-max-ts-not-raised", DRAWN),
                arguments("changes-latches-unseen", DRAWN),
                arguments("changes-locks-unseen", DRAWN),
                arguments("changes-below-safe-point", DRAWN),
                arguments("recent-start-unseen", DRAWN),
                arguments("recent-eviction-unseen", DRAWN),
                arguments("timestamps-in-store", DRAWN));
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void seededBugIsDetected(String bug, Set<FaultKind> faults) {
        for (int seed = 1; seed <= MAX_SEEDS; seed++) {
            SimulationSettings settings = SimulationSettings.of(seed);
            settings = faults.isEmpty() ? settings : settings.withFaults(faults);
            settings = MOVING.contains(bug) ? settings.withMoving(true) : settings;
            settings = DIRECTED.contains(bug) ? settings.withDirected(true) : settings;
            settings = bug.startsWith("bulk-") || bug.startsWith("run-")
                    ? settings.withBug("each-commit-is-bulk")
                    : settings;
            settings = bug.startsWith("parts-") ? settings.withBug("each-commit-has-parts") : settings;

            if (bug.startsWith("changes-") || bug.contains("recent")) {
                settings = settings.withBug("changes-followed");
                settings = bug.contains("eviction") ? settings.withBug("few-recent-versions") : settings;
            }
            boolean defect = Character.isUpperCase(bug.charAt(0));
            try {
                SimulationRunner.run(
                        defect ? settings.withDefect(SimLogStore.DiskDefect.valueOf(bug)) : settings.withBug(bug));
            } catch (SimulationFailure e) {
                String what = e.getMessage().lines().findFirst().orElse("");
                System.out.println("Seeded bug " + bug + ": detected after " + seed + " seeds: " + what);
                assertTrue(e.getCause() instanceof SimulationFailure, "not an invariant, but an accident: " + e);
                return;
            }
        }
        fail("seeded bug " + bug + " was not detected in " + MAX_SEEDS + " seeds");
    }
}
