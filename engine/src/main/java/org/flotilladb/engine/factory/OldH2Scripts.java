package org.flotilladb.engine.factory;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.Map;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.LegacyScript;
import org.flotilladb.engine.internal.h2.ScriptStatements;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/** Loads the script of an older H2 into a plain database of the present H2, from which an import can copy. Stateless. */
public final class OldH2Scripts {
    private OldH2Scripts() {}

    /**
     * Throws if a table or a row fails.
     *
     * @param isVersion1 whether H2 1 has written the script
     * @return the other statements that have failed
     */
    public static Map<String, SQLException> run(Connection h2, Path script, boolean isVersion1)
            throws IOException, SQLException {
        SessionLocal session = H2Sessions.of(h2);
        session.setQuirksMode(isVersion1);
        session.setVariableBinary(isVersion1);
        Map<String, SQLException> failed = new LinkedHashMap<>();
        try (Reader text = Files.newBufferedReader(script);
                Statement statement = h2.createStatement()) {
            statement.setEscapeProcessing(false);
            LegacyScript.correct(new ScriptStatements(text)::next, isVersion1, (sql, hasRows) -> {
                try {
                    statement.execute(sql);
                } catch (SQLException e) {
                    if (hasRows) {
                        throw e;
                    }
                    failed.put(sql, e);
                }
            });
        } catch (DbException e) {
            throw e.getSQLException();
        } finally {
            session.setQuirksMode(false);
            session.setVariableBinary(false);
        }
        return failed;
    }
}
