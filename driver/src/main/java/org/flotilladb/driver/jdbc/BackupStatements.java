package org.flotilladb.driver.jdbc;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlText;

/** Translates {@code BACKUP TO} into a call of {@code FLOTILLA_BACKUP}. H2 would save its catalog mirror, which has no rows. Stateless. */
final class BackupStatements {
    private static final Pattern BACKUP =
            Pattern.compile("(?:^|;) *+(BACKUP ++TO)\\b([^;]*[^; ])", Pattern.CASE_INSENSITIVE);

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
        for (Matcher found = BACKUP.matcher(SqlScanner.code(sql)); found.find(); copied = found.end()) {
            text.append(sql, copied, found.start(1))
                    .append(CALL)
                    .append(sql, found.start(2), found.end())
                    .append(')');
        }
        return copied == 0 ? sql : text.append(sql, copied, sql.length()).toString();
    }
}
