package org.flotilladb.engine.internal.h2;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlText;

/**
 * Classifies, by their text alone, statements that may change the catalog. The kind determines how such a statement is
 * run.
 */
public enum DdlKind {
    /** Creates a temporary table of its session: no other session can see the change. */
    LOCAL,
    /** May find that there is nothing to change. H2 looks for the object before it changes anything. */
    CONDITIONAL,
    /** One DDL statement. H2 commits the open transaction before it, so the session can run it on another mirror. */
    SINGLE,
    /** A script, or a statement whose text is computed: it may or may not commit the open transaction. */
    SCRIPT,
    /** Changes a global temporary table, which exists only in the mirror that the sessions of this process share. */
    SHARED;

    private static final Pattern LOCAL_TABLE =
            Pattern.compile("CREATE\\s+LOCAL\\s+TEMP(ORARY)?\\s+TABLE\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern TABLE = Pattern.compile(
            "CREATE\\s+((CACHED|MEMORY|GLOBAL|LOCAL|TEMP|TEMPORARY)\\s+)*TABLE\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern QUERY = Pattern.compile("(?<![\\w$])AS\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern WITH_DATA =
            Pattern.compile("\\bWITH\\s+(NO\\s+)?DATA\\s*;?\\s*$", Pattern.CASE_INSENSITIVE);

    private static final Pattern SHARED_TABLE =
            Pattern.compile("CREATE\\s+((CACHED|MEMORY|GLOBAL)\\s+)*TEMP(ORARY)?\\b", Pattern.CASE_INSENSITIVE);

    /** Kinds of objects for which H2 changes no shared object before it locks the catalog. */
    private static final Pattern CREATE_IF_MISSING = Pattern.compile(
            "CREATE\\s+((CACHED|MEMORY)\\s+)?(TABLE|SCHEMA|SEQUENCE|USER|ROLE|(UNIQUE\\s+)?INDEX)\\s+IF\\s+NOT\\s+EXISTS\\b",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern DROP_IF_PRESENT = Pattern.compile(
            "DROP\\s+(TABLE|SCHEMA|SEQUENCE|USER|ROLE|INDEX|VIEW|TRIGGER)\\b.*\\bIF\\s+EXISTS\\b",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private static final String ALTER_TABLE = "ALTER\\s+TABLE\\s+(IF\\s+EXISTS\\s+)?(\"[^\"]*\"|[^\"\\s])+\\s+";

    private static final Pattern ADD_COLUMN_IF_MISSING =
            Pattern.compile(ALTER_TABLE + "ADD\\s+(COLUMN\\s+)?IF\\s+NOT\\s+EXISTS\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern DROP_PART_IF_PRESENT = Pattern.compile(
            ALTER_TABLE + "DROP\\s+((COLUMN|CONSTRAINT)\\s+)?IF\\s+EXISTS\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern DROP_TABLE = Pattern.compile("DROP\\s+TABLE\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern TRUNCATE = Pattern.compile("TRUNCATE\\s+TABLE\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern READS_TABLE = Pattern.compile(
            "ALTER\\s+TABLE\\b|CREATE\\s+((UNIQUE|HASH|NULLS|NOT|ALL|DISTINCT)\\s+)*INDEX\\b",
            Pattern.CASE_INSENSITIVE);
    private static final Pattern PARAMETER_OR_VARIABLE = Pattern.compile("[?@]|(?<![\\w$])\\$\\d");
    private static final Pattern VALUE_OF_SESSION = Pattern.compile(
            "\\b(CURRENT\\s+VALUE\\s+FOR|CURRVAL|LASTVAL|LAST_INSERT_ID|SCOPE_IDENTITY)\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern DYNAMIC = Pattern.compile("(EXECUTE|RUNSCRIPT)\\b", Pattern.CASE_INSENSITIVE);

    /**
     * Classifies a text for which {@link StatementTraits#defines()} is true.
     *
     * @param hasLocalTables whether the session has temporary tables, which the statement may name
     */
    public static DdlKind of(String sql, boolean hasLocalTables) {
        String code = code(sql);
        boolean one = isOneStatement(code);
        if (one && beginsWith(LOCAL_TABLE, code) && !SqlText.contains(code, "REFERENCES")) {
            // A foreign key would change the table that it refers to.
            return LOCAL;
        }
        if (!one || beginsWith(DYNAMIC, code) || SqlText.contains(code, "TRANSACTIONAL")) {
            return SCRIPT;
        }
        if (beginsWith(SHARED_TABLE, code)) {
            return SHARED;
        }
        boolean dropsLocal = hasLocalTables && beginsWith(DROP_TABLE, code);
        return dropsLocal || isConditional(code) ? CONDITIONAL : SINGLE;
    }

    private static boolean isConditional(String code) {
        return beginsWith(CREATE_IF_MISSING, code)
                || beginsWith(DROP_IF_PRESENT, code)
                || beginsWith(ADD_COLUMN_IF_MISSING, code)
                || beginsWith(DROP_PART_IF_PRESENT, code)
                // TRUNCATE deletes a few rows like DELETE. With RESTART it resets sequences, which changes the catalog.
                || (beginsWith(TRUNCATE, code) && !SqlText.contains(code, "RESTART"));
    }

    /** Whether the text is a single CREATE TABLE statement, also of a temporary table. */
    public static boolean createsTable(String sql) {
        String code = code(sql);
        return beginsWith(TABLE, code) && isOneStatement(code);
    }

    /** The query of CREATE TABLE ... AS, or null. An AS within parentheses belongs to a generated column. */
    public static String queryOfTable(String sql) {
        String code = SqlScanner.code(sql);
        Matcher as = QUERY.matcher(code);
        int depth = 0;
        int at = 0;
        while (as.find()) {
            for (; at < as.start(); at++) {
                depth += code.charAt(at) == '(' ? 1 : code.charAt(at) == ')' ? -1 : 0;
            }
            if (depth == 0) {
                Matcher withData = WITH_DATA.matcher(code);
                return sql.substring(as.end(), withData.find(as.end()) ? withData.start() : sql.length());
            }
        }
        return null;
    }

    /** Whether a single statement may need the rows of a table, and another session could run it from its text. */
    public static boolean canBeJob(String sql) {
        String code = code(sql);
        return (beginsWith(READS_TABLE, code) || (beginsWith(TABLE, code) && queryOfTable(sql) != null))
                && !PARAMETER_OR_VARIABLE.matcher(code).find()
                && !VALUE_OF_SESSION.matcher(code).find()
                && !StatementTraits.of(sql).changesDataInQuery();
    }

    /** Whether the statement is ALTER TABLE ... ADD COLUMN IF NOT EXISTS. */
    public static boolean addsColumnIfMissing(String sql) {
        return beginsWith(ADD_COLUMN_IF_MISSING, code(sql));
    }

    private static String code(String sql) {
        return SqlScanner.code(sql).strip();
    }

    private static boolean beginsWith(Pattern pattern, String code) {
        return pattern.matcher(code).lookingAt();
    }

    private static boolean isOneStatement(String code) {
        int end = code.indexOf(';');
        return end < 0 || end == code.length() - 1;
    }
}
