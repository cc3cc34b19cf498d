package org.flotilladb.server.node.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.runtime.Scheduler;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conditions for a restart because of damaged files. The test triggers the checks. */
class CorruptionRestartTest {
    private static final int MANY_CHECKS = 100;

    @TempDir
    Path database;

    private final ManualScheduler checks = new ManualScheduler();
    private final List<String> ends = new ArrayList<>();
    private boolean hasDamage;

    @Test
    void intactNodeContinues() {
        CorruptionRestart healing = watch();
        hasDamage = true;
        checks.run(MANY_CHECKS);
        hasDamage = false;
        checks.run(MANY_CHECKS);
        assertFalse(healing.isRestartWanted());
    }

    @Test
    void nodeRestartsWhenReplicasAreReplaced() throws IOException {
        CorruptionRestart healing = watch();
        noteDamage();
        hasDamage = true;
        checks.run(MANY_CHECKS);
        assertEquals(List.of(), ends);
        hasDamage = false;
        checks.run(MANY_CHECKS);
        assertTrue(healing.isRestartWanted());
        assertEquals(1, ends.size());
    }

    /** For example old rows that a Raft snapshot has replaced. */
    @Test
    void nodeRestartsWhenDamagedRowsAreUnused() throws IOException {
        CorruptionRestart healing = watch();
        checks.run(MANY_CHECKS);
        noteDamage();
        checks.run(1);
        assertFalse(healing.isRestartWanted(), "the affected replicas may not be known yet");
        checks.run(MANY_CHECKS);
        assertTrue(healing.isRestartWanted());
    }

    @Test
    void nodeDoesNotRestartWhenRestartCannotRepair() throws IOException {
        noteDamage();
        CorruptionRestart healing = watch();
        checks.run(MANY_CHECKS);
        assertFalse(healing.isRestartWanted());
        hasDamage = true;
        checks.run(MANY_CHECKS);
        hasDamage = false;
        checks.run(MANY_CHECKS);
        assertTrue(healing.isRestartWanted(), "the replica that prevented the repair may have been replaced");
    }

    /** A scheduler that runs its tasks on request of the test. */
    private static final class ManualScheduler implements Scheduler {
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            tasks.add(task);
            return () -> tasks.remove(task);
        }

        void run(int checks) {
            for (int i = 0; i < checks && !tasks.isEmpty(); i++) {
                tasks.remove().run();
            }
        }
    }

    private CorruptionRestart watch() {
        return new CorruptionRestart(checks, () -> hasDamage, database, ends::add);
    }

    private void noteDamage() throws IOException {
        Files.createFile(database.resolve("DAMAGED"));
    }
}
