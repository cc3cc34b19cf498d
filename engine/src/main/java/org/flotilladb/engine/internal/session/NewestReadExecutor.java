package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.NewestReadState.ReadMode;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StatementTraits;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/**
 * Runs queries without a timestamp, on one storage snapshot of the newest versions. Such a query needs no request if this process has a
 * replica with a valid lease. It must run under READ COMMITTED, only read, and call no functions. If it needs rows that the snapshot does
 * not have, such as those of a second Region, {@link FlotillaSession} runs it again at a timestamp. The executor remembers which statements
 * this happened to. Used by the thread of the session.
 */
final class NewestReadExecutor {

    /** The maximum number of executions at a timestamp before the next attempt to read the newest versions. */
    private static final int MAX_PAUSE = 100;

    private static final Pattern EXPLAINED = Pattern.compile("^\\s*EXPLAIN\\s+ANALYZE\\b", Pattern.CASE_INSENSITIVE);

    /** How earlier executions of a statement have read. */
    private static final class Statement {
        private final boolean onlyReads;
        private ReadMode readMode = ReadMode.FEW_KEYS;
        /** How many further executions read at a timestamp. */
        private int pause;
        /**
         * The length of the next pause. It begins with 0, because most causes end soon: a lock, or a lease that is
         * being renewed.
         */
        private int pauseAfter;

        Statement(boolean onlyReads) {
            this.onlyReads = onlyReads;
        }

        void startPause() {
            pause = pauseAfter;
            pauseAfter = Math.min(2 * pauseAfter + 1, MAX_PAUSE);
        }
    }

    private final RecentStatements<Statement> recent = new RecentStatements<>(sql -> new Statement(onlyReads(sql)));
    private final FlotillaSession session;

    NewestReadExecutor(FlotillaSession session) {
        this.session = session;
    }

    /** The result of a statement, which may be null. */
    record Done<T>(T result) {}

    /**
     * Runs a statement if it can read the newest versions.
     *
     * @return null if the caller must run the statement at a timestamp: because of its text, because the newest
     *     versions were not sufficient, or because of an error, which an outdated catalog may have caused
     */
    <T> Done<T> run(String sql, SqlSession.SqlWork<T> work) throws SQLException {
        ReadMode readMode = mayRead() ? readMode(sql) : ReadMode.TIMESTAMP;
        if (readMode == ReadMode.TIMESTAMP) {
            return null;
        }
        SessionState state = session.state();
        boolean inside = state.inTransaction();
        DdlGate.Pass pass = session.enterGate(null);
        try {
            state.statementBegins();
            state.newest().allow(readMode);
            T result = work.run(session.h2Connection());
            // A query without tables may have read the catalog of the mirror.
            boolean fits = state.endNewest() ? state.newest().fitsCatalog(inside) : inside || isMirrorNewest();
            if (!fits) {
                return null;
            }
            recent.get(sql).pauseAfter = 0;
            return new Done<>(result);
        } catch (SQLException e) {
            if (session.isClosedByH2()) {
                throw session.closedUnderQuery(e);
            }
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw e;
            }
            noteFailure(sql, SqlErrorConverter.kind(e), state.endNewest());
            return null;
        } catch (KeySpaceException e) {
            noteFailure(sql, e.kind(), state.endNewest());
            return null;
        } catch (DbException e) {
            return null;
        } finally {
            state.endNewest();
            session.queryEnds(pass);
        }
    }

    /** Lazy results are read after the statement. Functions may have effects, which must not occur twice. */
    private boolean mayRead() {
        return session.database().keySpace().servesNewest()
                && TransactionModes.readsCommitted(session.h2Session())
                && !session.h2Session().isLazyQueryExecution()
                && !session.mirror().hasFunctions();
    }

    private void noteFailure(String sql, KeySpaceException.Kind why, boolean hasRead) {
        if (why == KeySpaceException.Kind.READ_AGAIN) {
            if (hasRead) {
                failed(sql);
            } else {
                notServed(sql);
            }
        }
    }

    private boolean isMirrorNewest() {
        KeyTransaction reader = session.database().transactions().newestReader();
        try {
            return session.mirror().catalogVersion().readNewest(reader)
                    && session.mirror().catalogVersion().isNewest(reader);
        } catch (KeySpaceException e) {
            return false;
        } finally {
            reader.rollback();
        }
    }

    private static boolean onlyReads(String sql) {
        return StatementTraits.isQuery(EXPLAINED.matcher(sql).replaceFirst(""))
                && StatementTraits.of(sql).equals(StatementTraits.NONE)
                // FOR UPDATE and FOR SHARE lock rows, and @ can assign a variable.
                && !SqlText.contains(sql, "UPDATE")
                && !SqlText.contains(sql, "SHARE")
                && sql.indexOf('@') < 0;
    }

    /** Returns how the next execution of a statement reads. */
    private ReadMode readMode(String sql) {
        if (sql == null) {
            return ReadMode.TIMESTAMP;
        }
        Statement statement = recent.get(sql);
        if (!statement.onlyReads) {
            return ReadMode.TIMESTAMP;
        }
        if (statement.pause > 0) {
            statement.pause--;
            return ReadMode.TIMESTAMP;
        }
        return statement.readMode;
    }

    /** Called when no replica could serve the first read of the statement. */
    private void notServed(String sql) {
        // A session that accepts older rows reads them as soon as the lease has expired.
        if (!session.staleness().isAllowed()) {
            recent.get(sql).startPause();
        }
    }

    /** Called when the statement could not read everything that it needs in this way. */
    private void failed(String sql) {
        Statement statement = recent.get(sql);
        if (statement.readMode == ReadMode.FEW_KEYS) {
            statement.readMode = ReadMode.SNAPSHOT;
        } else {
            statement.startPause();
        }
    }
}
