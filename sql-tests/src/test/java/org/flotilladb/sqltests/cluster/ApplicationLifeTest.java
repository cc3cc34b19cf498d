package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;

/** Features that pass their own tests may still fail where they meet. This is one short, fixed story; .ci/life draws long ones. */
@Tag("process")
@Timeout(1800)
class ApplicationLifeTest extends BankDeployment {
    @Test
    void bankKeepsItsCommitsThroughMigrationRolloutScalingToZeroAndKill() throws Exception {
        assumeTrue(
                OS.LINUX.isCurrentOs(), "each instance needs a loopback address of its own, which only Linux provides");
        settings = ";BACKUPS=" + Files.createDirectory(folder.resolve("backups"));
        foundBank();
        // On a busy machine, the cluster would otherwise remove a slow instance as silent.
        running.get(0).ask("CALL FLOTILLA_SET_PLACEMENT('silent_after_ms', '600000')");

        running.get(0).ask("ALTER TABLE accounts ADD currency CHAR(3) DEFAULT 'EUR'");
        running.get(0).ask("CREATE INDEX ON accounts (balance)");
        add(1);
        end(1, false);
        verifyCommits();

        end(3, false);
        putToWork(launch(3));
        verifyCommits();

        running.remove(0).process.kill();
        running.forEach(Instance::awaitTransfers);
        verifyCommits();
        assertEquals(
                "" + BankInstance.ACCOUNTS, running.get(0).ask("SELECT COUNT(*) FROM accounts WHERE currency = 'EUR'"));
        assertEquals("0", running.get(0).ask("SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE"));
    }
}
