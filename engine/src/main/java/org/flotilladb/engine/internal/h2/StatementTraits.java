package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.SqlText.contains;

import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;

/**
 * What a session must know about a statement before H2 parses it. Keywords at the beginning of a
 * statement are searched in its code. Other words are searched in the whole text, because EXECUTE IMMEDIATE runs a
 * literal. If the result is uncertain, a trait is true. Immutable.
 *
 * @param changesDataInQuery the statement may be a query that changes data, which H2 does not undo after an error
 * @param callsFunctions it may call a function of Flotilla
 * @param restarts it may restart sequences
 * @param defines it may be a DDL statement
 * @param asksSequences its text takes values from sequences
 * @param onlyInserts it is one INSERT that fails if a row exists. False if uncertain
 * @param locksTable it locks all rows of a table
 * @param preparesCommit it begins a two-phase commit, which Flotilla rejects
 * @param showsSequences it may show the positions of sequences
 * @param namesStatement it may create or drop a prepared statement with a name
 * @param writesPlainly it is one UPDATE or DELETE without a subquery. False if uncertain
 * @param writesByKey it is one UPDATE or DELETE whose only condition compares a column with a value. False if uncertain
 */
public record StatementTraits(
        boolean changesDataInQuery,
        boolean callsFunctions,
        boolean restarts,
        boolean defines,
        boolean asksSequences,
        boolean onlyInserts,
        boolean locksTable,
        boolean preparesCommit,
        boolean showsSequences,
        boolean namesStatement,
        boolean writesPlainly,
        boolean writesByKey) {
    /** The names of Flotilla's functions begin with this prefix. */
    static final String FUNCTION_PREFIX = "FLOTILLA_";

    public static final StatementTraits NONE =
            new StatementTraits(false, false, false, false, false, false, false, false, false, false, false, false);

    private static final Pattern LOCKS_TABLE = Pattern.compile(
            "^\\s*SELECT\\s+\\*\\s+FROM\\s+(\"[^\"]*\"|[\\w.])+\\s+FOR\\s+UPDATE\\s*;?\\s*$", Pattern.CASE_INSENSITIVE);

    private static final Pattern WRITES =
            Pattern.compile(" *+(UPDATE(?!.*\\bFROM\\b)|DELETE) ", Pattern.CASE_INSENSITIVE);
    private static final Pattern READS_MORE =
            Pattern.compile(";|\\b(SELECT|TABLE|USING|TOP|LIMIT|FETCH)\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern BY_KEY =
            Pattern.compile(" WHERE ++[\\w.\"`]++ *+= *+(\\?|\\d++) *+$", Pattern.CASE_INSENSITIVE);

    private static final Pattern PREPARES_COMMIT =
            Pattern.compile("(^|;)\\s*PREPARE\\s+COMMIT\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern SCRIPT = Pattern.compile("(^|;)\\s*SCRIPT\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern INSERT = Pattern.compile("^\\s*INSERT\\s+INTO\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern QUERY = Pattern.compile("^\\s*(SELECT|VALUES)\\b[^;]*$", Pattern.CASE_INSENSITIVE);

    private static final Pattern DEFINITION = Pattern.compile(
            "(^|;)\\s*(ALTER|ANALYZE|COMMENT|CREATE|DROP|EXECUTE|GRANT|RENAME|REVOKE|RUNSCRIPT|TRUNCATE)\\b",
            Pattern.CASE_INSENSITIVE);

    /**
     * Set while this thread runs a statement that restarts sequences. H2 writes their positions with another session.
     */
    private static final ThreadLocal<Boolean> RESTARTS = new ThreadLocal<>();

    private static final Pattern DATA_CHANGE_IN_QUERY =
            Pattern.compile("\\b(FINAL|NEW|OLD)\\s+TABLE\\s*\\(", Pattern.CASE_INSENSITIVE);

    /** {@code AUTO_INCREMENT = 5} restarts a sequence in MySQL mode. */
    private static final Pattern RESTART =
            Pattern.compile("\\bRESTART\\b|\\bAUTO_INCREMENT\\s*=?\\s*\\d", Pattern.CASE_INSENSITIVE);

    private static final Pattern ASKS_SEQUENCES =
            Pattern.compile("\\bNEXT\\s+VALUE\\s+FOR\\b|\\bNEXTVAL\\b", Pattern.CASE_INSENSITIVE);

    /** A name with escape sequences, or one that is computed. */
    private static final Pattern HIDES_NAMES =
            Pattern.compile("\\bU&|\\bNEXTVAL\\s*\\((?!\\s*'[^']*'\\s*[,)])", Pattern.CASE_INSENSITIVE);

    public static StatementTraits of(String sql) {
        if (sql == null) {
            return NONE;
        }
        String code = SqlScanner.code(sql);
        boolean calls = contains(sql, FUNCTION_PREFIX);
        boolean changes =
                contains(sql, "TABLE") && DATA_CHANGE_IN_QUERY.matcher(sql).find();
        boolean restarts = (contains(sql, "RESTART") || contains(sql, "AUTO_INCREMENT"))
                && RESTART.matcher(sql).find();
        boolean asks = contains(sql, "NEXT") && ASKS_SEQUENCES.matcher(sql).find();
        boolean defines = DEFINITION.matcher(code).find();
        boolean inserts = !changes && !defines && onlyInserts(sql);
        boolean locks = contains(sql, "UPDATE") && LOCKS_TABLE.matcher(sql).find();
        boolean saysPrepare = contains(sql, "PREPARE");
        boolean prepares = saysPrepare && PREPARES_COMMIT.matcher(code).find();
        boolean shows = showsSequences(sql, code);
        boolean plainly =
                WRITES.matcher(code).lookingAt() && !READS_MORE.matcher(code).find();
        boolean names = saysPrepare || contains(sql, "DEALLOCATE");
        return new StatementTraits(
                changes,
                calls,
                restarts,
                defines,
                asks,
                inserts,
                locks,
                prepares,
                shows,
                names,
                plainly,
                plainly && BY_KEY.matcher(code).find());
    }

    private static boolean showsSequences(String sql, String code) {
        return SCRIPT.matcher(code).find()
                || (contains(sql, "INFORMATION_SCHEMA")
                        && (contains(sql, "SEQUENCES") || contains(sql, "IDENTITY_BASE")));
    }

    /**
     * Returns whether the statement is only an INSERT. False for texts that may contain another statement, or handle
     * duplicates.
     */
    private static boolean onlyInserts(String sql) {
        return INSERT.matcher(sql).find()
                && sql.indexOf(';') < 0
                && !contains(sql, "DUPLICATE")
                && !contains(sql, "CONFLICT")
                && !contains(sql, "IGNORE");
    }

    /** Returns whether the statement is one query. False if uncertain. */
    public static boolean isQuery(String sql) {
        return sql != null && QUERY.matcher(sql).find();
    }

    /** Returns whether the statement may take values of a sequence that its text does not name. */
    public static boolean hidesNames(String sql) {
        return HIDES_NAMES.matcher(sql).find();
    }

    public static boolean restartsNow() {
        return RESTARTS.get() != null;
    }

    public void begin() {
        if (restarts) {
            RESTARTS.set(true);
        }
    }

    public void end() {
        if (restarts) {
            RESTARTS.remove();
        }
    }
}
