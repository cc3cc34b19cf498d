package org.flotilladb.engine.internal.session;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.TextCorrections;
import org.flotilladb.engine.TranslatedText;
import org.flotilladb.engine.internal.h2.LegacyScript;
import org.flotilladb.engine.internal.h2.ScriptFile;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;

/**
 * Sends the statements of a script through the session one by one, so that each DDL statement can choose its mirror or run as a job. The
 * outcome is that of H2, which would run them within one command. Used by the thread of the session.
 */
final class ScriptExecutor {
    private final SqlSession session;

    ScriptExecutor(SqlSession session) {
        this.session = session;
    }

    /** Runs the parts of a text. The result is that of the first statement. */
    <T> T runParts(List<String> parts, SqlWork<T> work) throws SQLException {
        String first = parts.get(0);
        T result = session.execute(first, h2 -> work.run(ReplacedText.by(textOf(first), h2)));
        for (String part : parts.subList(1, parts.size())) {
            run(part, true);
        }
        return result;
    }

    /** Runs RUNSCRIPT, which commits before and after its statements. The result is their number. */
    <T> T runFile(String sql, SqlWork<T> work) throws SQLException {
        session.commit();
        int count;
        try (ScriptFile file = session.execute(null, h2 -> new ScriptFile(h2Session(), sql))) {
            count = file.isOfVersion1() ? runCorrected(file) : runEach(file);
        } catch (SQLException | DbException e) {
            SQLException failure = DbException.toSQLException(e);
            try {
                session.rollback();
            } catch (SQLException also) {
                failure.addSuppressed(also);
            }
            throw failure;
        }
        session.commit();
        return work.run(ReplacedText.done(count, session.connection()));
    }

    private int runEach(ScriptFile file) throws SQLException {
        int count = 0;
        for (String statement = file.next(); statement != null; statement = file.next()) {
            run(TextCorrections.forH2(statement), false);
            count++;
        }
        return count;
    }

    /** Only RUNSCRIPT can switch H2's parser to the old syntax. With a parameter, H2 runs it itself. */
    private int runCorrected(ScriptFile file) throws SQLException {
        try {
            Path copy = Files.createTempFile("flotilla-script", ".sql");
            try {
                try (Writer out = Files.newBufferedWriter(copy)) {
                    LegacyScript.correct(
                            file::next, true, (sql, hasRows) -> out.append(sql).append("\n;"));
                }
                String sql = "RUNSCRIPT FROM ? FROM_1X";
                return session.execute(sql, h2 -> {
                    try (PreparedStatement statement = h2.prepareStatement(sql)) {
                        statement.setString(1, copy.toString());
                        return statement.executeUpdate();
                    }
                });
            } finally {
                Files.delete(copy);
            }
        } catch (IOException e) {
            throw DbException.convertIOException(e, "the temporary copy of the script");
        }
    }

    private SessionLocal h2Session() throws SQLException {
        return (SessionLocal) ((JdbcConnection) session.connection()).getSession();
    }

    private void run(String sql, boolean hasEscapes) throws SQLException {
        session.execute(sql, h2 -> {
            h2Session().checkCanceled();
            try (Statement statement = h2.createStatement()) {
                statement.setEscapeProcessing(hasEscapes);
                return statement.execute(textOf(sql));
            }
        });
    }

    private String textOf(String sql) throws SQLException {
        return session.translation(sql) instanceof TranslatedText translated ? translated.sql() : sql;
    }
}
