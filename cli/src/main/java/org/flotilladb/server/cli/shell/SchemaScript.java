package org.flotilladb.server.cli.shell;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.shell.output.SqlWords;

/** The definitions for {@code .schema}: the result of H2's SCRIPT without users, rights and hints for H2 itself. */
final class SchemaScript {
    /** The second words of the statements that SCRIPT returns also for a single table. */
    private static final Set<String> BESIDE_TABLES = SqlWords.words("SCHEMA SEQUENCE DOMAIN CONSTANT");

    private static final Set<String> ROUTINES = SqlWords.words("ALIAS AGGREGATE");
    private static final Set<String> LOGINS = SqlWords.words("USER ROLE");

    private SchemaScript() {}

    /** @param objects empty for the whole database */
    static List<String> of(CatalogReader catalog, List<CatalogObject> objects) throws SQLException {
        catalog.requireH2("the statements that create their tables");
        String tables = objects.stream()
                .filter(object -> !object.isSequence())
                .map(object -> SqlNames.quoted(object.schema()) + "." + SqlNames.quoted(object.name()))
                .collect(Collectors.joining(", "));
        List<String> statements = new ArrayList<>();
        for (List<String> row :
                catalog.query("SCRIPT NODATA NOPASSWORDS NOSETTINGS" + (tables.isEmpty() ? "" : " TABLE " + tables))) {
            List<SqlToken> tokens = SqlToken.code(row.get(0));
            SqlToken kind = SqlToken.at(tokens, 1);
            boolean isOfTable =
                    !kind.isIn(BESIDE_TABLES) && !SqlToken.at(tokens, 2).isIn(ROUTINES);
            boolean isWanted = objects.isEmpty()
                    || (isOfTable && !tables.isEmpty())
                    || (kind.is("SEQUENCE")
                            && objects.stream()
                                    .anyMatch(object -> object.isSequence()
                                            && object.name()
                                                    .equals(SqlToken.at(tokens, 4)
                                                            .unquoted())));
            if (isWanted && !tokens.isEmpty() && !tokens.get(0).is("GRANT") && !kind.isIn(LOGINS)) {
                statements.add(withoutHints(row.get(0), tokens));
            }
        }
        return statements;
    }

    /** SCRIPT quotes all names, so these words can only be keywords. */
    private static String withoutHints(String sql, List<SqlToken> tokens) {
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (int i = 1; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            boolean isStorage = i == 1 && (token.is("MEMORY") || token.is("CACHED"));
            if (isStorage
                    || token.is("NOCHECK")
                    || token.is("SELECTIVITY")
                    || tokens.get(i - 1).is("SELECTIVITY")) {
                text.append(sql, copied, tokens.get(i - 1).end());
                copied = token.end();
            }
        }
        return text.append(sql, copied, sql.length()).toString();
    }
}
