package org.flotilladb.engine.internal.statement;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.internal.h2.MisreadTexts;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.h2.table.Table;
import org.jspecify.annotations.Nullable;

/**
 * What a text does when it is executed. It refers to the objects of one mirror, and is valid until the catalog of this mirror or a setting
 * of the session changes. Immutable.
 *
 * @param tables the tables that the statement uses, also through views. For a DDL statement also the temporary tables that it may name
 * @param ddl null unless the statement may change the catalog
 * @param sequences null if the statement takes no values from sequences, except through defaults of columns, functions and triggers
 * @param parts for {@link Kind#PARTS}, the texts that run one after the other; for {@link Kind#OTHER}, those that do so in autocommit
 *     mode, where each must be able to run again after a conflict; for PREPARE and DEALLOCATE, the name; see also {@link Trait#LACKS_COLUMNS}
 */
public record StatementDescription(
        Kind kind,
        Set<Trait> traits,
        List<Table> tables,
        @Nullable DdlKind ddl,
        @Nullable SequenceRequest sequences,
        List<String> parts) {

    /** Describes work without a text, such as a call of the metadata. */
    public static final StatementDescription NONE =
            new StatementDescription(Kind.OTHER, Set.of(), List.of(), null, null, List.of());

    /** The kinds of texts. */
    public enum Kind {
        QUERY,
        /** INSERT and MERGE. */
        INSERT,
        UPDATE,
        DELETE,
        /** Several statements with DDL among them. */
        PARTS,
        /** RUNSCRIPT whose statements can run one by one. */
        SCRIPT_FILE,
        PREPARE,
        DEALLOCATE,
        /** H2 cannot parse the text with this catalog. */
        INVALID,
        OTHER
    }

    /** What a statement may do besides reading tables. */
    public enum Trait {
        /** FOR UPDATE, also in a subquery. */
        LOCKS_ROWS,
        /** A query with FOR UPDATE that reads only the rows of one table. */
        LOCKS_PLAINLY,
        /** It locks all rows of one table and does nothing else, as migration tools do. */
        LOCKS_TABLE,
        /** It changes data within a query, which H2 does not undo after an error. */
        WRITES_IN_QUERY,
        /** It assigns a variable, or runs code that may have an effect. It must not run twice without need. */
        HAS_EFFECTS,
        /** It calls a deterministic function that may run statements. */
        PASSES_CONNECTION,
        /** A table that it writes has a trigger for it, or an expression with an effect or a query. */
        TABLES_RUN_CODE,
        /** It reads a variable or an earlier value of a sequence, which only this session has. */
        READS_SESSION,
        /** It calls a function of the schema FLOTILLA. */
        CALLS_ADMIN_FUNCTION,
        /** It reads a table of that schema. */
        READS_ADMIN_TABLE,
        /** It calls a function for the past. That may run twice, but takes too long for a read of the newest versions. */
        READS_HISTORY,
        SHOWS_SEQUENCES,
        /** It calls a function that may look up an object by a value. */
        SEARCHES_CATALOG,
        /** One INSERT that fails if a row exists. */
        ONLY_INSERTS,
        /** One MERGE ... USING whose queries neither lock nor write. */
        MERGES_PLAINLY,
        /** H2 must run its one part instead, which names the visible columns for a MERGE. */
        LACKS_COLUMNS,
        /** It inserts the rows of a query. */
        COPIES_ROWS,
        /** One UPDATE or DELETE that reads only the rows of its table, without a limit. */
        WRITES_PLAINLY,
        /** The only condition of such a statement compares a column with a value. */
        WRITES_BY_KEY,
        /** H2 would take a column of its RIGHT JOIN from the wrong side, so Flotilla rejects it. */
        MISTAKES_JOIN_COLUMN,
        /** H2 has dropped a key of its GROUP BY, so Flotilla rejects it. */
        LOSES_GROUP_KEY,
        /** It compares or sorts what a JSON function returns, which H2 would do by its bytes. So Flotilla rejects it. */
        COMPARES_JSON,

        /** It applies {@code ||} to two documents, whose texts H2 would join. So Flotilla rejects it. */
        JOINS_JSON,
        /** In PostgreSQL's mode, it has the text of a document or an array without a cast. So Flotilla rejects it. */
        MISREADS_TEXT,
        /** Its NATURAL JOIN would also compare the hidden columns of indexes, so Flotilla rejects it. */
        JOINS_HIDDEN_COLUMN,
        /** It begins a two-phase commit, which Flotilla rejects. */
        PREPARES_COMMIT,
        /** One COMMIT, ROLLBACK or other statement that only controls the transaction. */
        CONTROLS_TRANSACTION,
        /** EXPLAIN ANALYZE. */
        EXPLAINS_EXECUTION,
        /** It is meant as DDL, even if it is invalid or has nothing to do. */
        AUDITED,
        CREATES_TABLE,
        /** The new table has no table engine of the user, which could run any code. */
        USES_DEFAULT_ENGINE,
        /** H2 may reject it for a name that exists or is missing, and has changed nothing by then. */
        LOOKS_FIRST,
        /** H2 does not commit after this DDL statement, unless autocommit is on. */
        LEAVES_TRANSACTION_OPEN,

        /** It may need the rows of a table, and another session could try it from its text. */
        HAS_DRY_RUN,
        /** That session would also compute the same values. */
        CAN_BE_JOB
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    /** Returns why Flotilla rejects the statement, or null. */
    public @Nullable SQLException refusal() {
        if (has(Trait.PREPARES_COMMIT)) {
            return SqlErrorConverter.twoPhaseCommit();
        } else if (has(Trait.MISTAKES_JOIN_COLUMN)) {
            return SqlErrorConverter.mistakenJoinColumn();
        } else if (has(Trait.LOSES_GROUP_KEY)) {
            return SqlErrorConverter.unsupported(
                    "In this mode, to group by an expression beside one without a name",
                    "give each expression of the select list an alias, and sort by these");
        } else if (has(Trait.JOINS_JSON)) {
            return SqlErrorConverter.unsupported(
                    "The operator || for JSON", "set each member with jsonb_set, or cast both sides to a text");
        } else if (has(Trait.MISREADS_TEXT)) {
            return MisreadTexts.refusal();
        } else if (has(Trait.COMPARES_JSON)) {
            return SqlErrorConverter.unsupported(
                    "This way to compare or sort the result of -> or JSON_QUERY",
                    "use ->> with a cast, as in (doc->>'n')::numeric");
        }
        return has(Trait.JOINS_HIDDEN_COLUMN)
                ? SqlErrorConverter.unsupported(
                        "A NATURAL JOIN of two tables with the same index on an expression or with WHERE",
                        "list the columns with USING")
                : null;
    }

    /** Returns whether the statement may use a global temporary table. */
    public boolean usesGlobalTemporaries() {
        for (Table table : tables) {
            if (table.isGlobalTemporary()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the statement reads or changes the rows of {@link #tables}, and uses nothing else that a table could change. */
    public boolean usesOnlyItsTables() {
        return (kind == Kind.QUERY || changesRows())
                && !tables.isEmpty()
                && !runsCode()
                && Stream.of(
                                Trait.SEARCHES_CATALOG,
                                Trait.CALLS_ADMIN_FUNCTION,
                                Trait.READS_ADMIN_TABLE,
                                Trait.READS_HISTORY)
                        .noneMatch(this::has);
    }

    /** Returns whether the text is one INSERT, MERGE, UPDATE or DELETE. */
    public boolean changesRows() {
        return kind == Kind.INSERT || kind == Kind.UPDATE || kind == Kind.DELETE;
    }

    /** Returns whether the statement may have effects that the outcome of one transaction does not show. */
    public boolean mayHaveOtherEffects() {
        return ddl != null
                || kind == Kind.PARTS
                || kind == Kind.SCRIPT_FILE
                || kind == Kind.INVALID
                || has(Trait.CALLS_ADMIN_FUNCTION)
                || (changesRows() && has(Trait.HAS_EFFECTS));
    }

    /** Returns whether the statement or its tables run anything that could notice a second run, or read further rows. */
    public boolean runsCode() {
        return has(Trait.HAS_EFFECTS) || has(Trait.PASSES_CONNECTION) || has(Trait.TABLES_RUN_CODE);
    }

    /** Returns whether each row that the statement writes depends only on the earlier values of this row. */
    public boolean writesOnlyFromItsRows() {
        return has(Trait.WRITES_PLAINLY) && !runsCode();
    }

    /** Returns whether the text is one query that runs no other statements and has no effects. */
    public boolean onlyReads() {
        return kind == Kind.QUERY && effect() == null && !has(Trait.PASSES_CONNECTION);
    }

    /** Returns why a query cannot read without a timestamp, or null if it only reads. */
    public @Nullable RemoteReadReason needsTimestamp() {
        return effect() == null && has(Trait.READS_HISTORY) ? RemoteReadReason.FUNCTION : effect();
    }

    private @Nullable RemoteReadReason effect() {
        if (has(Trait.LOCKS_ROWS) || has(Trait.WRITES_IN_QUERY)) {
            return RemoteReadReason.LOCKING;
        }
        if (sequences != null || has(Trait.SHOWS_SEQUENCES)) {
            return RemoteReadReason.SEQUENCE;
        }
        return has(Trait.HAS_EFFECTS) ? RemoteReadReason.FUNCTION : null;
    }
}
