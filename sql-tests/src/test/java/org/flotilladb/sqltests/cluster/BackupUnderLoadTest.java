package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.flotilladb.sqltests.load.BackupFigure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes a full and an incremental backup of three node processes while eight clients commit. */
@Tag("slow")
class BackupUnderLoadTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);

    @Test
    void restoredBankIsConsistentOnOneNodeAndOnThree(@TempDir Path folder) throws Exception {
        System.out.println("backup under load, seed " + SEED);
        BackupFigure bank = new BackupFigure(folder, 2000, SEED);
        bank.backUpTwice();
        assertEquals(List.of(), bank.restoreInto(1));
        assertEquals(List.of(), bank.restoreInto(3));
    }
}
