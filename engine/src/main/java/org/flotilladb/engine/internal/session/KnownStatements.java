package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.internal.activity.SessionActivity;
import org.flotilladb.engine.internal.activity.StatementShapes;
import org.flotilladb.engine.internal.activity.StatementUsage;
import org.flotilladb.engine.internal.guard.FeatureGuard;
import org.flotilladb.engine.internal.h2.ConstantMatches;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.KeptPlan;
import org.flotilladb.engine.internal.h2.MergeColumns;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.result.LargeResults;
import org.flotilladb.engine.internal.sequence.EarlyValues;
import org.flotilladb.engine.internal.statement.StatementAnalyzer;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.internal.translation.Translation;
import org.flotilladb.engine.internal.translation.Translator;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;

/** The descriptions of the last statements on one connection of H2. Used by the thread of the session. */
final class KnownStatements {
    private static final int MAX_TEXTS = 1024;
    /** Longer texts have literals and are rarely repeated. */
    private static final int MAX_CHARS = 8192;

    private static final Known NO_TEXT =
            new Known(StatementDescription.NONE, false, null, null, null, null, null, null, ConstantMatches.NONE, null);

    /**
     * @param isRestricted whether the text uses a feature that the cluster allows now, but may forbid later
     * @param reads how earlier executions have read; null unless the statement is a query
     * @param results null unless the statement only reads
     * @param values null for an operation without a text
     * @param shortcuts null if the statement has none
     * @param usage null for an operation without a text
     * @param plan the same
     * @param translation null if H2 runs the text as it is
     */
    record Known(
            StatementDescription description,
            boolean isRestricted,
            NewestReadExecutor.ReadHistory reads,
            LargeResults results,
            EarlyValues values,
            WriteShortcuts shortcuts,
            StatementUsage usage,
            KeptPlan plan,
            ConstantMatches matches,
            Translation translation) {
        /** The text that H2 gets. */
        String textOf(String sql) {
            return translation == null ? sql : translation.sql();
        }
    }

    private final JdbcConnection h2;
    private final FeatureGuard guard;
    private final SessionActivity activity;
    private final SessionLocal session;
    private final Map<String, Known> recent = new LinkedHashMap<>(16, 0.75f, true);
    private String lastSql;
    private Known last;
    /** The last text that was found or described, and its translation. Both outlast a change of the catalog. */
    private String runningSql;

    private Translation running;

    /** H2 raises these numbers when a text may mean something else. */
    private long catalogId;

    private int sessionId;

    KnownStatements(JdbcConnection h2, FeatureGuard guard, SessionActivity activity) {
        this.activity = activity;
        this.guard = guard;
        this.h2 = h2;
        this.session = (SessionLocal) h2.getSession();
    }

    /** Returns null if the text must be described. Compares by identity first: prepared statements pass the same object each time. */
    @SuppressWarnings("StringEquality")
    Known find(String sql) {
        if (sql == null) {
            return NO_TEXT;
        }
        long catalogIdNow = session.getDatabase().getModificationMetaId();
        if (catalogId != catalogIdNow || sessionId != session.getModificationId()) {
            recent.clear();
            last = null;
            catalogId = catalogIdNow;
            sessionId = session.getModificationId();
        }
        if (sql != lastSql || last == null) {
            last = sql.length() > MAX_CHARS ? null : recent.get(sql);
            lastSql = sql;
        }
        return last == null ? null : runs(sql, last);
    }

    private Known runs(String sql, Known known) {
        runningSql = sql;
        running = known.translation;
        return known;
    }

    /** Returns that of the text which runs now, or null. */
    Translation translationOf(String sql) {
        return running != null && runningSql.equals(sql) ? running : null;
    }

    /** The caller has passed the gate of the mirror. The guard sees the text in the mode in which this mirror parses it. */
    Known get(String sql) throws SQLException {
        Known known = described(sql);
        if (known.description.has(Trait.LACKS_COLUMNS)) {
            try (FunctionPath path =
                    known.description.has(Trait.CALLS_ADMIN_FUNCTION) ? new FunctionPath(session) : null) {
                MergeColumns.substitute(
                        session,
                        h2.nativeSQL(known.textOf(sql)),
                        known.description.parts().getFirst());
            }
        }
        return known;
    }

    private Known described(String sql) throws SQLException {
        Known found = find(sql);
        boolean isRestricted = (found == null || found.isRestricted) && !guard.check(sql, session.getDatabase());
        if (found != null) {
            return found;
        }
        ConstantMatches matches = ConstantMatches.rehearse(h2, sql);
        StatementDescription description = asWritten(sql);
        boolean isRejected = description.kind() == StatementDescription.Kind.INVALID;
        Translation translation = translate(sql, description);
        if (translation != null && translation.hasText()) {
            matches = ConstantMatches.rehearse(h2, translation.sql());
            description = StatementAnalyzer.describe(h2, translation.sql(), translation.clause());
        } else if (translation != null) {
            description = StatementAnalyzer.unparsed(session, sql);
        } else if (isRejected
                && Translator.statements(session, sql) instanceof List<String> parts
                && !parts.isEmpty()) {
            description =
                    new StatementDescription(StatementDescription.Kind.PARTS, Set.of(), List.of(), null, null, parts);
        }
        if (description.kind() == StatementDescription.Kind.PARTS) {
            translation = Translator.ofScript(session, description.parts().getFirst(), isRejected);
        }
        boolean isQuery = description.kind() == StatementDescription.Kind.QUERY;
        Known known = new Known(
                description,
                isRestricted,
                isQuery ? new NewestReadExecutor.ReadHistory() : null,
                description.onlyReads() ? new LargeResults() : null,
                new EarlyValues(),
                WriteShortcuts.of(description),
                usage(sql, description),
                new KeptPlan(),
                matches,
                translation);
        // The analyzer may have run a function, which has changed the session.
        sessionId = session.getModificationId();
        lastSql = sql;
        last = known;
        if (sql.length() <= MAX_CHARS && isLasting(description)) {
            recent.put(sql, known);
            if (recent.size() > MAX_TEXTS) {
                recent.remove(recent.keySet().iterator().next());
            }
        }
        return runs(sql, known);
    }

    /** H2's parser fails with an internal error for some forms that the translator refuses. */
    private StatementDescription asWritten(String sql) {
        try {
            return StatementAnalyzer.describe(h2, sql);
        } catch (DbException e) {
            if (e.getErrorCode() != ErrorCode.GENERAL_ERROR_1
                    || !(Translator.ofRejected(session, sql) instanceof Translation found)
                    || found.refusal() == null) {
                throw e;
            }
            return StatementAnalyzer.unparsed(session, sql);
        }
    }

    /** A dry run gets texts that are translated already. */
    private Translation translate(String sql, StatementDescription asWritten) {
        boolean isRejected = asWritten.kind() == StatementDescription.Kind.INVALID;
        if (!isRejected && (asWritten.ddl() == null || CatalogMirror.of(session).isDryRun())) {
            return null;
        }
        Translation found = isRejected ? Translator.ofRejected(session, sql) : Translator.ofDefinition(session, sql);
        // The port for PostgreSQL's clients writes such calls itself.
        return CatalogMirror.of(session).keySpace().isUpgrading()
                        && (found != null
                                ? found.storesOwnFunction()
                                : Translation.storesOwnFunction(SqlToken.code(sql)))
                ? Translation.afterUpgrade()
                : found;
    }

    /** Returns the matches of the text that runs now. */
    ConstantMatches matchesOfLast() {
        return last == null ? ConstantMatches.NONE : last.matches;
    }

    private StatementUsage usage(String sql, StatementDescription description) {
        StatementKind kind = switch (description.kind()) {
            case QUERY -> StatementKind.QUERY;
            case INSERT -> StatementKind.INSERT;
            case UPDATE -> StatementKind.UPDATE;
            case DELETE -> StatementKind.DELETE;
            default -> StatementKind.OTHER;
        };
        // A console asks every second, and would fill the statistics that it shows.
        boolean onlyLooks = description.tables().isEmpty()
                && (description.has(Trait.CALLS_ADMIN_FUNCTION) || description.has(Trait.READS_ADMIN_TABLE));
        return activity.usage(kind, StatementShapes.of(sql, kind == StatementKind.OTHER), !onlyLooks);
    }

    /** An error may have a passing cause, and the user's rights for DDL are checked by the parser each time. */
    private static boolean isLasting(StatementDescription description) {
        return description.ddl() == null && description.kind() != StatementDescription.Kind.INVALID;
    }

    /** Called after each call of the driver. */
    void statementEnds() {
        if (last != null && !isLasting(last.description)) {
            last = null;
        }
    }
}
