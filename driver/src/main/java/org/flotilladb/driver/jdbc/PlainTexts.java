package org.flotilladb.driver.jdbc;

import java.lang.ref.WeakReference;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.flotilladb.driver.csv.CsvCalls;
import org.flotilladb.engine.TextCorrections;

/** Remembers the texts that the driver neither translates nor rejects, so that it searches each of them once. Thread-safe. */
final class PlainTexts {
    private static final int SLOTS = 1 << 14;

    /** By their hash. Weak, so that a text lives no longer than in the application or in a session. */
    private static final AtomicReferenceArray<WeakReference<String>> TEXTS = new AtomicReferenceArray<>(SLOTS);

    private PlainTexts() {}

    private static boolean contains(String sql) {
        WeakReference<String> known = TEXTS.get(sql.hashCode() & (SLOTS - 1));
        return known != null && sql.equals(known.get());
    }

    /** Returns the text for H2, and throws for a rejected statement. */
    static String forH2(String sql) throws SQLException {
        if (sql == null || contains(sql)) {
            return sql;
        }
        String text = BackupStatements.forH2(CsvCalls.forH2(TextCorrections.forH2(sql)));
        UnsupportedStatements.check(text);
        if (text.equals(sql)) {
            TEXTS.set(sql.hashCode() & (SLOTS - 1), new WeakReference<>(sql));
        }
        return text;
    }
}
