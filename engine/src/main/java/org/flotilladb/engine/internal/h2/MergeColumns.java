package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.command.Command;
import org.h2.command.Parser;
import org.h2.command.dml.Merge;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.HasSQL;

/**
 * Lets MERGE and REPLACE without a list of columns take the same values as INSERT. H2 also expects values for invisible columns, and a statement
 * that has them keeps its meaning. Stateless.
 */
public final class MergeColumns {
    private MergeColumns() {}

    /** H2 plans a MERGE within a query only when it runs. */
    static void listVisible(Merge merge) {
        if (H2Fields.MERGE_COLUMNS.get(merge) == null) {
            Column[] visible = merge.getTable().getVisibleColumns();
            int values = H2Fields.INSERT_QUERY.get(merge) instanceof Query query
                    ? query.getColumnCount()
                    : ((Object[]) ((List<?>) H2Fields.INSERT_ROWS.get(merge)).getFirst()).length;
            H2Fields.MERGE_COLUMNS.set(merge, values == visible.length ? visible : null);
        }
    }

    /** Adds the lists to a text whose number of values H2 has rejected. Its parser returns no statement that could be corrected. */
    public static String listVisible(SessionLocal session, String sql) {
        List<Token> tokens = SqlTokens.of(sql, session.getMode());
        StringBuilder text = new StringBuilder(sql);
        for (int i = tokens.size() - 4; i >= 0; i--) {
            if ((tokens.get(i).is("MERGE") || tokens.get(i).is("REPLACE")) && is(tokens, i + 1, "INTO")) {
                int afterName = i + 3;
                while (is(tokens, afterName, ".")) {
                    afterName += 2;
                }
                boolean hasAlias = !beginsRows(tokens, afterName) && !is(tokens, afterName, "USING", "(");
                int next = afterName + (is(tokens, afterName, "AS") ? 2 : hasAlias ? 1 : 0);
                if (beginsRows(tokens, next)) {
                    String name = sql.substring(
                            tokens.get(i + 2).start(), tokens.get(afterName).start());
                    text.insert(tokens.get(next).start(), listOf(new Parser(session).parseTableName(name)));
                }
            }
        }
        return text.toString();
    }

    private static boolean beginsRows(List<Token> tokens, int at) {
        return is(tokens, at, "KEY", "VALUES", "SELECT", "TABLE", "WITH")
                || (is(tokens, at, "(") && beginsRows(tokens, at + 1) && !is(tokens, at + 1, "KEY"));
    }

    private static boolean is(List<Token> tokens, int at, String... words) {
        return at < tokens.size() && Arrays.stream(words).anyMatch(tokens.get(at)::is);
    }

    private static String listOf(Table table) {
        Column[] visible = table.getVisibleColumns();
        return visible.length == table.getColumns().length
                ? ""
                : Column.writeColumns(new StringBuilder("("), visible, HasSQL.DEFAULT_SQL_FLAGS) + ") ";
    }

    /** Makes H2 take the command of the text with the lists when it next prepares the original one. */
    @SuppressWarnings("unchecked")
    public static void substitute(SessionLocal session, String original, String withLists) {
        Command command = session.prepareLocal(withLists);
        command.close();
        if (H2Fields.QUERY_CACHE.get(session) instanceof Map<?, ?> cache) {
            ((Map<String, Command>) cache).put(original, command);
        }
    }
}
