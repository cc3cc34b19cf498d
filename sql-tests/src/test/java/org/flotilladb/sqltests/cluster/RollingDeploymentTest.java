package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Instances are replaced and scaled. {@code flotilla.rounds} is the number of replacements of all instances. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class RollingDeploymentTest extends BankDeployment {
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 5);

    @BeforeEach
    void found() throws Exception {
        foundBank();
    }

    @Test
    void allInstancesAreReplacedInTurn() throws Exception {
        for (int i = 0; i < 3 * ROUNDS; i++) {
            add(1);
            end(1, true);
        }
        verify();
        assertEquals("3", running.get(0).ask("SELECT COUNT(*) FROM FLOTILLA.STORES"));
    }

    @Test
    void clusterIsScaledAndSurvivesAKillDuringAReplacement() throws Exception {
        // On a busy machine, the cluster would otherwise remove one of ten processes as silent.
        running.get(0).ask("CALL FLOTILLA_SET_PLACEMENT('silent_after_ms', '120000')");
        add(7);
        if (MAX_WAIT_MS < Long.MAX_VALUE) {
            awaitBalance();
        }
        end(8, true);
        verify();
        end(1, true);
        add(2);
        verify();

        add(1);
        running.get(0).ask("CALL FLOTILLA_SET_PLACEMENT('silent_after_ms', '10000')");
        running.remove(1).process.kill();
        end(1, false);
        add(1);
        failures.clear();
        verify();

        end(2, false);
        Instance last = end(1, false).get(0);
        assertTrue(last.process.toString().contains("THE DATA ARE LOST WHEN THIS NODE STOPS"), last.process::toString);
    }
}
