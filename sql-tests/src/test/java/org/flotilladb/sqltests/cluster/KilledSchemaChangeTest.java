package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.flotilladb.sqltests.load.SchemaChangeScenario;
import org.flotilladb.sqltests.load.SchemaChangeScenario.Victim;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The process of a schema change, or the leader of its table, is killed in each phase, while two others write the table. */
@Tag("slow")
class KilledSchemaChangeTest {

    @Test
    void anotherProcessFinishesEachChange(@TempDir Path folder) throws Exception {
        assertEquals(List.of(), SchemaChangeScenario.run(folder, 1, 12_000, 80, Victim.JOB));
    }

    @Test
    void eachChangeOutlivesTheLeader(@TempDir Path folder) throws Exception {
        assertEquals(List.of(), SchemaChangeScenario.run(folder, 3, 12_000, 40, Victim.LEADER));
    }
}
