package org.flotilladb.driver.jdbc;

import java.util.List;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;

/** Translates {@code BACKUP TO} into a call of {@code FLOTILLA_BACKUP}. H2 would save its catalog mirror, which has no rows. Stateless. */
final class BackupStatements {
    /** Like {@code BACKUP} and unlike {@code CALL}, an assignment has no result set. */
    private static final String CALL = "SET @FLOTILLA_BACKUP = FLOTILLA.FLOTILLA_BACKUP(";

    private BackupStatements() {}

    /** Returns the text for H2. It is the same object if there is nothing to translate. */
    static String forH2(String sql) {
        if (sql == null || !SqlText.contains(sql, "BACKUP")) {
            return sql;
        }
        StringBuilder text = new StringBuilder();
        int copied = 0;
        String code = SqlScanner.code(sql);
        for (List<Token> statement : SqlTokens.statements(sql)) {
            if (SqlTokens.begins(statement, "BACKUP", "TO")) {
                int target = statement.get(1).start() + "TO".length();
                int semicolon = code.indexOf(';', target);
                // The bracket must not follow a comment at the end of the line.
                int end = target
                        + code.substring(target, semicolon < 0 ? code.length() : semicolon)
                                .stripTrailing()
                                .length();
                if (end > target) {
                    text.append(sql, copied, statement.get(0).start())
                            .append(CALL)
                            .append(sql, target, end)
                            .append(')');
                    copied = end;
                }
            }
        }
        return copied == 0 ? sql : text.append(sql, copied, sql.length()).toString();
    }
}
