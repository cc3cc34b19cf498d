package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.flotilladb.sqltests.scripts.ScriptResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the scripts of {@link H2ScriptsTest} in sessions at a node. */
@Tag("conformance")
@ExtendWith(SqlPlace.NodeStop.class)
class H2ScriptsAtNodeTest {
    /** Besides what a client lacks, a node runs no Java code and reads no files. */
    private static final double LEAST_SHARE = 0.97;

    @Test
    void statementsWithoutJavaAndFilesPass() throws Exception {
        Optional<Path> folder = H2ScriptRunner.findFolder();
        assumeTrue(folder.isPresent(), "H2's scripts are not here");
        String part = System.getProperty("flotilla.conformance.part", "");
        List<ScriptResult> plain =
                new H2ScriptRunner(H2ScriptRunner.PLAIN_H2, H2ScriptRunner.H2_DRIVER, folder.get()).run(part);
        try (Connection main = DriverManager.getConnection(SqlPlace.atNode("main"), "sa", "123")) {
            List<ScriptResult> ours = new H2ScriptRunner(
                            SqlPlace.atNode("script"), H2ScriptRunner.OUR_DRIVER, folder.get(), () -> drop(main))
                    .run(part);
            H2ScriptRunner.printMismatches(ours, Integer.getInteger("flotilla.conformance.show", 0), System.out);
            double share = H2ScriptRunner.printTable(ours, plain, System.out);
            assertTrue(share >= LEAST_SHARE, "only " + share + " of the statements that plain H2 passes pass here");
        }
    }

    private static void drop(Connection main) {
        try {
            main.createStatement().execute("CALL FLOTILLA_DROP_DATABASE('script')");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
