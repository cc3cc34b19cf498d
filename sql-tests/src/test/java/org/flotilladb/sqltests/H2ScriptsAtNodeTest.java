package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.sqltests.scripts.ScriptResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the scripts of {@link H2ScriptsTest} on one node, with the session in the client and at the node. */
@Tag("sessions")
@ExtendWith(SqlPlace.NodeStop.class)
class H2ScriptsAtNodeTest {

    @Test
    void scriptsWithoutJavaAndFilesPassAsInTheClient() throws Exception {
        Optional<Path> folder = H2ScriptRunner.findFolder();
        assumeTrue(folder.isPresent(), "H2's scripts are missing: .ci/conformance downloads them");
        String url = SqlPlace.atNode("script");
        try (Connection main = DriverManager.getConnection(SqlPlace.atNode("main"), "sa", "123")) {
            List<ScriptResult> inClient = run(url.replace("=NODE", "=CLIENT"), folder.get(), main);
            List<ScriptResult> atNode = run(url, folder.get(), main);
            int passed = 0;
            int lost = 0;
            List<String> differences = new ArrayList<>();
            for (int i = 0; i < atNode.size(); i++) {
                ScriptResult result = atNode.get(i);
                ScriptResult expected = inClient.get(i);
                passed += expected.passed();
                lost += expected.passed() - result.passedLike(expected);
                // The statements after a refused one may need what it would have created.
                result.mismatches().stream()
                        .takeWhile(each -> !each.got().contains("not allowed in a session at a node"))
                        .filter(each -> expected.mismatches().stream().noneMatch(other -> other.line() == each.line()))
                        .forEach(each -> differences.add(result.name() + ": " + each));
            }
            System.out.println(lost + " of the " + passed + " statements that pass in the client fail at the node");
            assertEquals("", String.join("\n", differences));
            assertTrue(lost < passed / 50);
        }
    }

    private static List<ScriptResult> run(String url, Path folder, Connection main) throws Exception {
        return new H2ScriptRunner(url, H2ScriptRunner.OUR_DRIVER, folder, () -> drop(main)).run("");
    }

    private static void drop(Connection main) {
        try {
            main.createStatement().execute("CALL FLOTILLA_DROP_DATABASE('script')");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
