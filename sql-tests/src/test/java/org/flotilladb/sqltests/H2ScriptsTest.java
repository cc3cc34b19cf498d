package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.sqltests.scripts.ScriptResult;
import org.flotilladb.sqltests.scripts.SqlScript;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the SQL test scripts of H2, which are not part of this project. Skipped if they are missing. */
@Tag("conformance")
class H2ScriptsTest {
    /**
     * The missing features are spatial indexes, two-phase commit, and listings that show the schema of Flotilla's functions. Flotilla also
     * rejects the DDL statements after which H2 could not load its catalog, and accepts forms of PostgreSQL for which the scripts expect an error.
     */
    private static final double LEAST_SHARE = 0.9965;

    @Test
    void nearlyAllStatementsOfPlainH2Pass() throws Exception {
        Optional<Path> folder = H2ScriptRunner.findFolder();
        Assumptions.assumeTrue(folder.isPresent(), "H2's scripts are missing: .ci/conformance downloads them");
        List<ScriptResult> ours =
                new H2ScriptRunner(H2ScriptRunner.OURS, H2ScriptRunner.OUR_DRIVER, folder.get()).run("");
        H2ScriptRunner h2 = new H2ScriptRunner(H2ScriptRunner.PLAIN_H2, H2ScriptRunner.H2_DRIVER, folder.get());
        List<ScriptResult> plain = new ArrayList<>();
        for (ScriptResult file : ours) {
            // H2 cannot pass more of a file that has passed whole.
            plain.add(
                    file.passed() == file.statements()
                            ? file
                            : h2.run(SqlScript.read(folder.get().resolve(file.name()), file.name())));
        }
        double share = H2ScriptRunner.printTable(ours, plain, System.out);
        long statements = plain.stream().mapToLong(ScriptResult::statements).sum();
        long passedPlain = plain.stream().mapToLong(ScriptResult::passed).sum();
        assertTrue(
                passedPlain >= 0.99 * statements,
                "the runner passes only " + passedPlain + " of " + statements + " statements on plain H2");
        assertTrue(share >= LEAST_SHARE, "only " + share + " of the statements that plain H2 passes pass here");
    }
}
