package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.sqltests.comparison.ComparedPlace.Nodes;
import org.flotilladb.sqltests.comparison.StatementGrammar.Change;
import org.flotilladb.sqltests.comparison.StatementGrammar.Form;
import org.flotilladb.sqltests.comparison.StatementGrammar.Generated;
import org.flotilladb.sqltests.comparison.StatementGrammar.Replacement;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;

/** The life of one database: each generated statement runs on H2 and on Flotilla, and must have the same outcome. */
final class ComparedRun implements AutoCloseable {
    /** H2 has faults where it reuses results, plans and cursors, so the reference reuses none. */
    static final String REFERENCE = ";OPTIMIZE_REUSE_RESULTS=FALSE;QUERY_CACHE_SIZE=0;OPTIMIZE_IN_LIST=FALSE";

    private static final int STATEMENTS_IN_ROUND = 5;
    private static final int RECORDED_EACH = 11;
    private static final int COLUMNS_CHANGED_EACH = 10;
    private static final int MAX_TABLE_ROWS = 2 * QueryGrammar.TABLE_ROWS;

    private static final List<String> WRITTEN_TABLES = Stream.of(
                    QueryGrammar.TABLES, LinkedGrammar.TABLES, List.of("log"))
            .flatMap(List::stream)
            .toList();

    /** What a test has compared so far. */
    static final class Totals {
        final Map<Shortcut, Integer> statementsWith = new EnumMap<>(Shortcut.class);
        long statements;
        long errors;
        long repeatedInThePast;
        long checkedCommits;
    }

    /** A query, and its rows on H2 when Flotilla was at the position. */
    private record Recorded(String position, Generated query, int[] parameters, List<String> rows) {}

    private final List<Recorded> recorded = new ArrayList<>();
    private final Random random;
    private final ComparedPlace place;
    private final String url;
    private final String urlOfNeighbor;
    private final Totals totals;
    private final StatementGrammar grammar;
    private final LinkedGrammar linked;
    private final long seed;
    private final String user;
    private final int maxRows;
    private final boolean hasTemporary;
    private final boolean hasSnapshots;
    private final boolean isLazy;
    private final List<String> history = new ArrayList<>();
    private final List<Generated> earlier = new ArrayList<>();
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    private final Connection h2Admin;
    private Connection h2;
    private Connection admin;
    private Connection ours;
    private Neighbor neighbor;
    /** Whether the transaction may stay on its catalog, because it has writes, locks, a savepoint or a snapshot. */
    private boolean keepsCatalog;

    private String settings;

    /** Null until the run {@link #records}. */
    private FedCopy copy;

    /** The tables that were written since the last check of a commit. */
    private final Set<String> written = new TreeSet<>();

    private boolean hasSavepoint;
    private boolean neighborWrites;

    /** Not in the first half of a run in memory, because its first position ends a shortcut of its Store. */
    private boolean records;

    ComparedRun(long seed, ComparedPlace place, Nodes nodes, Totals totals) throws SQLException {
        this.random = new Random(seed * 0x9E3779B97F4A7C15L);
        this.place = place;
        this.url = place.url(nodes, seed);
        this.urlOfNeighbor = place.urlOfNeighbor(nodes, seed);
        this.totals = totals;
        this.user = random.nextBoolean() ? StatementGrammar.USER : "SA";
        this.hasTemporary = user.equals("SA") && place != ComparedPlace.FILE && random.nextBoolean();
        this.grammar = new StatementGrammar(random, place != ComparedPlace.SESSION_AT_NODE, hasTemporary);
        this.linked = new LinkedGrammar(random, place != ComparedPlace.SESSION_AT_NODE);
        this.seed = seed;
        this.maxRows = List.of(2, 3, 5, 12, Integer.MAX_VALUE).get(random.nextInt(5));
        this.hasSnapshots = random.nextInt(8) == 0;
        this.neighborWrites = !hasSnapshots;
        this.isLazy = random.nextInt(8) == 0;
        this.h2Admin = DriverManager.getConnection("jdbc:h2:mem:compared" + seed + REFERENCE, "SA", "p");
    }

    void run(int rounds) throws Exception {
        admin = DriverManager.getConnection(urlOfNeighbor, "SA", "p");
        execute(admin, "CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        for (String sql : grammar.schema()) {
            define(sql);
        }
        for (String sql : linked.schema(seed)) {
            define(sql);
        }
        execute(h2Admin, LinkedGrammar.triggersOfReference());
        define("CREATE USER " + Neighbor.USER + " PASSWORD 'p' ADMIN");
        if (maxRows < Integer.MAX_VALUE) {
            execute(admin, "SET MAX_MEMORY_ROWS " + maxRows);
        }
        if (random.nextBoolean()) {
            execute(admin, "CALL FLOTILLA_SPLIT('T1', 4, 15)");
            execute(admin, "CALL FLOTILLA_SPLIT('T2', 9)");
            execute(admin, "CALL FLOTILLA_SPLIT('TREE', 6)");
        }
        connect("");
        for (int round = 0; round < rounds; round++) {
            records = place != ComparedPlace.MEMORY || round >= rounds / 2;
            if (records && copy == null) {
                copy = new FedCopy(admin, WRITTEN_TABLES);
            }
            if (round % COLUMNS_CHANGED_EACH == COLUMNS_CHANGED_EACH - 3) {
                changeColumns();
            }
            round();
            linkedRound();
            if (round == rounds / 3) {
                changeBesideLongStatement();
            } else if (round == rounds / 5) {
                changeSelectedRows();
            } else if (round == rounds / 2 && place == ComparedPlace.REPLICA) {
                insertGeneratedKeys();
            } else if (round == rounds / 2 && place == ComparedPlace.FILE) {
                reopen(random.nextBoolean() ? "PostgreSQL" : "MySQL");
            } else if (round == rounds * 3 / 4 && place == ComparedPlace.FILE) {
                // It comes last, because the neighbor's writes in another mode would change the scale of its numbers.
                reopen("Oracle");
            }
        }
        checkIndexes("");
        execute(admin, "CALL FLOTILLA_SPLIT('T1', 7, 11)");
        execute(admin, "DROP TABLE t2, t3 CASCADE");
        repeatRecorded();
    }

    private void repeatRecorded() throws SQLException {
        for (Recorded each : recorded) {
            history.add(each.query().sql() + " /* " + Arrays.toString(each.parameters()) + " as of " + each.position()
                    + " */");
            try (Connection past =
                            DriverManager.getConnection(url + settings + ";AS_OF=" + each.position(), "SA", "p");
                    PreparedStatement query = past.prepareStatement(each.query().sql())) {
                assertSame(each.rows(), execute(query, each.query().form(), new int[][] {each.parameters()}));
            }
            totals.repeatedInThePast++;
        }
        recorded.clear();
    }

    /** A session of the past has neither the temporary table nor the variable. */
    private void record(Generated statement, int[] parameters, List<String> rows) throws SQLException {
        if (records
                && history.size() % RECORDED_EACH == 0
                && statement.onlyReads()
                && ours.getAutoCommit()
                && !isError(rows)
                && !statement.sql().matches("(?s).*(\\bown\\b|@n).*")) {
            recorded.add(new Recorded(execute(admin, "CALL FLOTILLA_POSITION()").get(0), statement, parameters, rows));
        }
    }

    private void connect(String settings) throws Exception {
        this.settings = settings;
        h2 = DriverManager.getConnection(h2Admin.getMetaData().getURL(), user, "p");
        ours = DriverManager.getConnection(url + settings + ";LOCK_TIMEOUT=60000", user, "p");
        neighbor = new Neighbor(
                DriverManager.getConnection(urlOfNeighbor + settings, Neighbor.USER, "p"),
                new Random(random.nextLong()),
                maxRows,
                plansSmallTables());
        if (hasSnapshots) {
            ours.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        }
        if (isLazy) {
            execute(ours, "SET LAZY_QUERY_EXECUTION TRUE");
        }
        for (String sql : grammar.session()) {
            same(sql);
        }
    }

    /** The other runs keep H2's plans, which reach the other shortcuts more often. */
    private boolean plansSmallTables() {
        return maxRows < Integer.MAX_VALUE && Math.floorMod(seed, 2) == 0;
    }

    private void reopen(String mode) throws Exception {
        disconnect();
        repeatRecorded();
        history.add("SET MODE " + mode);
        execute(h2Admin, "SET MODE " + mode);
        admin = DriverManager.getConnection(urlOfNeighbor + ";MODE=" + mode, "SA", "p");
        connect(";MODE=" + mode);
    }

    /** Runs some new and some earlier statements in autocommit mode and in transactions. */
    private void round() throws Exception {
        List<Generated> statements = new ArrayList<>();
        while (statements.size() < STATEMENTS_IN_ROUND) {
            boolean isNew = earlier.isEmpty() || random.nextInt(5) > 0;
            statements.add(isNew ? grammar.next() : earlier.get(random.nextInt(earlier.size())));
        }
        earlier.addAll(statements);
        statements.add(random.nextInt(STATEMENTS_IN_ROUND), grammar.ofOneTable());
        List<Boolean> autocommits = Arrays.asList(true, false, random.nextBoolean());
        Collections.shuffle(autocommits, random);
        for (boolean autocommit : autocommits) {
            setAutoCommit(autocommit);
            for (Generated statement : statements) {
                if (!keepsCatalog && random.nextInt(40) == 0) {
                    changeDefinitions();
                }
                compare(statement);
                maybeUseSavepoint();
            }
            endTransaction(random.nextInt(3) > 0);
        }
    }

    /** Runs writes with cascades and triggers, mostly in one transaction, which may come to be beyond its locks. */
    private void linkedRound() throws Exception {
        setAutoCommit(random.nextInt(5) == 0);
        List<Generated> story = linked.story();
        // Such a transaction would fail after any commit of the neighbor, also an earlier one.
        neighborWrites = !hasSnapshots && random.nextInt(5) < 3;
        int exhaustedFrom = neighborWrites ? -1 : random.nextInt(story.size() + 1);
        for (int i = 0; i < story.size(); i++) {
            if (i == exhaustedFrom) {
                history.add("/* beyond the locks */");
                neighbor.exhaustLocks(true);
            }
            compare(story.get(i));
            maybeUseSavepoint();
        }
        endTransaction(random.nextInt(5) > 0);
        neighbor.exhaustLocks(false);
        neighborWrites = !hasSnapshots;
    }

    private void maybeUseSavepoint() throws SQLException {
        if (!ours.getAutoCommit() && random.nextInt(5) == 0) {
            same(hasSavepoint && random.nextInt(4) > 0 ? "ROLLBACK TO SAVEPOINT p" : "SAVEPOINT p");
            hasSavepoint = true;
            keepsCatalog = true;
        }
    }

    /** H2 shows only what queries find. A commit must also leave whole indexes, and changes that lead to its rows. */
    private void checkCommit() throws SQLException {
        written.retainAll(WRITTEN_TABLES);
        if (written.isEmpty()) {
            return;
        }
        for (String table : written) {
            checkIndexes("'" + table.toUpperCase(Locale.ROOT) + "'");
        }
        if (copy != null) {
            copy.follow(admin);
            for (String table : written) {
                assertSame(FedCopy.stored(admin, table), copy.rows(table));
            }
        }
        written.clear();
        totals.checkedCommits++;
    }

    private void checkIndexes(String table) throws SQLException {
        assertEquals(List.of(), execute(admin, "SELECT MESSAGE FROM FLOTILLA_CHECK(" + table + ") WHERE DAMAGE"));
    }

    private void setAutoCommit(boolean autocommit) throws SQLException {
        history.add("SET AUTOCOMMIT " + autocommit);
        h2.setAutoCommit(autocommit);
        ours.setAutoCommit(autocommit);
    }

    private void endTransaction(boolean commits) throws SQLException {
        if (!ours.getAutoCommit()) {
            history.add(commits ? "COMMIT" : "ROLLBACK");
            for (Connection connection : List.of(h2, ours)) {
                if (commits) {
                    connection.commit();
                } else {
                    connection.rollback();
                }
            }
            if (commits) {
                checkCommit();
            }
        }
        keepsCatalog = false;
        hasSavepoint = false;
    }

    private void changeDefinitions() throws Exception {
        for (Change change : grammar.change()) {
            if (keepsCatalog) {
                endTransaction(true);
            }
            define(change.sql());
            compare(new Generated("SELECT id, a, b, s FROM " + change.affected(), Form.QUERY, null));
        }
    }

    private void changeColumns() throws SQLException {
        Replacement replacement =
                grammar.replacement(QueryGrammar.TABLES.get(random.nextInt(QueryGrammar.TABLES.size())));
        if (copy != null) {
            copy.follow(admin);
            copy.fill(replacement.table(), replacement.column(), replacement.value());
        }
        define(StatementGrammar.dropViews());
        for (List<String> statements :
                List.of(replacement.statements(), grammar.createViews(), linked.changeColumns())) {
            for (String sql : statements) {
                define(sql);
            }
        }
        written.addAll(WRITTEN_TABLES);
        checkCommit();
    }

    private void define(String sql) throws SQLException {
        history.add("/* administrator */ " + sql);
        long keptBefore = Shortcut.KEPT_ROWS.uses();
        assertEquals(execute(h2Admin, sql), execute(admin, sql), sql);
        totals.statementsWith.merge(Shortcut.KEPT_ROWS, Shortcut.KEPT_ROWS.uses() > keptBefore ? 1 : 0, Integer::sum);
    }

    /** The application must see its own commits in a view that an older statement of the neighbor reads, too. */
    private void changeBesideLongStatement() throws Exception {
        setAutoCommit(true);
        neighbor.besideLongStatement(() -> {
            for (int i = 0; i < 10; i++) {
                same("UPDATE t2 SET a = " + i % 8 + " WHERE id <= 9");
                same("UPDATE t1 SET b = (SELECT MOD(a, 10) FROM total) WHERE id <= 9");
                same("SELECT id, b FROM t1 ORDER BY id");
            }
            return null;
        });
    }

    /** The grammar rarely writes by key just the row that it has locked. */
    private void changeSelectedRows() throws Exception {
        setAutoCommit(false);
        for (int i = 1; i <= 16; i++) {
            String table = random.nextBoolean() ? "t1" : "t2";
            String row = " WHERE id = " + random.nextInt(QueryGrammar.TABLE_ROWS);
            List<String> writes = List.of(
                    "UPDATE " + table + " SET a = ?, s = 's1'",
                    "UPDATE " + table + " SET b = 6 / ?",
                    "UPDATE " + table + " SET a = (SELECT MAX(a) FROM t3 WHERE id = ?)",
                    "DELETE FROM " + table);
            compare(new Generated("SELECT id, a, b, s FROM " + table + row + " FOR UPDATE", Form.LOCKING_QUERY, null));
            maybeUseSavepoint();
            compare(new Generated(writes.get(random.nextInt(writes.size())) + row, Form.WRITE, table));
            maybeUseSavepoint();
            if (i % 4 == 0) {
                endTransaction(random.nextBoolean());
            }
        }
    }

    /** Only a node that does not lead locks such keys later, so the grammar alone would reach this too rarely. */
    private void insertGeneratedKeys() throws Exception {
        setAutoCommit(false);
        for (int i = 1; i <= 160; i++) {
            compare(new Generated(
                    "INSERT INTO log (id, a, b) VALUES (?, ?, 1 / ?)", Form.WRITE, i % 8 == 0 ? "log" : null));
            if (i % 8 == 0) {
                endTransaction(random.nextInt(3) > 0);
            }
        }
        for (int i = 1; i <= 40; i++) {
            compare(new Generated("INSERT INTO log (id, a) VALUES (?, ?)", Form.BATCH, i % 8 == 0 ? "log" : null));
            if (i % 8 == 0) {
                endTransaction(true);
            }
        }
    }

    private void compare(Generated statement) throws Exception {
        int[][] items = new int[statement.form() == Form.BATCH ? 2 + random.nextInt(6) : 1][];
        int parameters = (int) statement.sql().chars().filter(c -> c == '?').count();
        Arrays.setAll(items, item -> random.ints(parameters, 0, 8).toArray());
        history.add(statement.sql() + " /* " + Arrays.deepToString(items) + " */");
        ((SessionLocal) h2.unwrap(JdbcConnection.class).getSession()).clearViewIndexCache();
        List<String> expected = outcome(() -> {
            try (PreparedStatement fresh = h2.prepareStatement(statement.sql())) {
                return execute(fresh, statement.form(), items);
            }
        });
        String table = statement.written() != null && !List.of("log", "own").contains(statement.written())
                ? statement.written()
                : QueryGrammar.TABLES.get(random.nextInt(QueryGrammar.TABLES.size()));
        long[] usesBefore = uses();
        List<String> found = neighbor.disturb(
                table,
                neighborWrites && statement.form() != Form.SKIPPING_QUERY,
                () -> outcome(() -> {
                    // Some applications keep a statement, and others prepare it for each use.
                    if (history.size() % 3 == 0 && prepared.containsKey(statement.sql())) {
                        prepared.remove(statement.sql()).close();
                    }
                    if (!prepared.containsKey(statement.sql())) {
                        prepared.put(statement.sql(), ours.prepareStatement(statement.sql()));
                    }
                    return execute(prepared.get(statement.sql()), statement.form(), items);
                }));
        count(usesBefore, isError(expected));
        assertSame(expected, found);
        record(statement, items[0], expected);
        if (statement.form() == Form.LINEAR_QUERY && !isLazy) {
            assertTrue(neighbor.rowsRead() <= 6 * MAX_TABLE_ROWS, neighbor.rowsRead() + " rows were read");
        }
        keepsCatalog |= !ours.getAutoCommit() && (hasSnapshots || isLazy || !statement.onlyReads());
        if (statement.written() != null) {
            written.addAll(LinkedGrammar.reachedBy(statement.written()));
            compareRows(statement.written());
            if (ours.getAutoCommit()) {
                checkCommit();
            }
        }
    }

    private static long[] uses() {
        return Arrays.stream(Shortcut.values()).mapToLong(Shortcut::uses).toArray();
    }

    private void count(long[] usesBefore, boolean isError) {
        for (Shortcut shortcut : Shortcut.values()) {
            totals.statementsWith.merge(
                    shortcut, shortcut.uses() > usesBefore[shortcut.ordinal()] ? 1 : 0, Integer::sum);
        }
        totals.statements++;
        totals.errors += isError ? 1 : 0;
    }

    /** Also refills a table that has become too small or too large. */
    private void compareRows(String table) {
        if (LinkedGrammar.TABLES.contains(table)) {
            for (String each : LinkedGrammar.reachedBy(table)) {
                same("SELECT id, a, b, s FROM " + each + " ORDER BY 1");
            }
            return;
        }
        List<String> rows = same("SELECT id, a, b, s, @n FROM " + table + " ORDER BY 1, 2, 3, 4");
        if (!isError(rows) && (rows.size() < MAX_TABLE_ROWS / 4 || rows.size() > MAX_TABLE_ROWS)) {
            same("DELETE FROM " + table);
            same(grammar.fill(table));
        }
    }

    private List<String> same(String sql) {
        history.add(sql);
        List<String> expected = outcome(() -> execute(h2, sql));
        assertSame(expected, outcome(() -> execute(ours, sql)));
        return expected;
    }

    // ---- outcomes ---------------------------------------------------------------------------------------------------

    private interface Execution {
        List<String> run() throws SQLException;
    }

    /** Returns the rows, the update counts, or the SQLState. */
    private List<String> outcome(Execution execution) {
        try {
            return execution.run();
        } catch (BatchUpdateException e) {
            // The reference finds a missing right already when it prepares the statement.
            return e.getSQLState().equals("90096")
                    ? List.of("error 90096")
                    : List.of("error " + e.getSQLState(), Arrays.toString(e.getUpdateCounts()));
        } catch (SQLException e) {
            history.add("-- " + e.getMessage().lines().findFirst().orElse(""));
            // H2 has several SQLStates for a missing table, depending on the names of the others.
            return List.of("error " + (e.getSQLState().startsWith("42S0") ? "42S02" : e.getSQLState()));
        }
    }

    private static void assertSame(List<String> expected, List<String> found) {
        if (!expected.equals(found)) {
            List<String> missing = new ArrayList<>(expected);
            List<String> extra = new ArrayList<>(found);
            found.forEach(missing::remove);
            expected.forEach(extra::remove);
            fail(found.size() + " rows instead of " + expected.size() + ", without " + missing + ", with " + extra);
        }
    }

    private static boolean isError(List<String> outcome) {
        return !outcome.isEmpty() && outcome.get(0).startsWith("error");
    }

    static List<String> execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            return result(statement);
        }
    }

    private static List<String> execute(PreparedStatement statement, Form form, int[][] items) throws SQLException {
        for (int[] item : items) {
            for (int i = 0; i < item.length; i++) {
                statement.setInt(i + 1, item[i]);
            }
            if (form == Form.BATCH) {
                statement.addBatch();
            }
        }
        if (form == Form.BATCH) {
            return List.of(Arrays.toString(statement.executeBatch()));
        }
        statement.execute();
        List<String> rows = result(statement);
        if (form != Form.SORTED_QUERY && form != Form.LOCKING_QUERY && form != Form.SKIPPING_QUERY) {
            Collections.sort(rows);
        }
        return rows;
    }

    static List<String> result(Statement statement) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (ResultSet result = statement.getResultSet()) {
            if (result == null) {
                rows.add(statement.getUpdateCount() + " rows");
            }
            while (result != null && result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row.toString());
            }
        }
        return rows;
    }

    /** Describes the run for the message of a failure: its settings, the definitions, and the last statements. */
    String describe() {
        StringJoiner text = new StringJoiner(";\n  ");
        text.add(place + ", user " + user + ", thresholds " + maxRows + (hasSnapshots ? ", snapshots" : "")
                + (isLazy ? ", lazy" : "") + (plansSmallTables() ? ", own plans" : ""));
        for (int i = 0; i < history.size(); i++) {
            if (i >= history.size() - 24 || history.get(i).matches("(?s)/.*( VIEW v|FOREIGN KEY| COLUMN ).*")) {
                text.add(history.get(i));
            }
        }
        return text.toString();
    }

    private void disconnect() throws SQLException {
        prepared.clear();
        try (Connection first = admin;
                Connection second = h2;
                Connection third = ours;
                Neighbor fourth = neighbor) {
            neighbor = null;
        }
    }

    @Override
    public void close() throws SQLException {
        try (h2Admin) {
            disconnect();
        }
    }
}
