package org.flotilladb.engine.internal.feature.history;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.result.CollectedRows;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.h2.engine.SessionLocal;
import org.h2.result.ResultInterface;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code FLOTILLA_CHANGE_PAGE}: a part of a scan, whose time and size do not depend on the backlog or on the tables. The
 * listener sorts them. See "Steps and pages" in docs/internals/history.md. Used by one thread.
 */
public final class ListenerPage implements ChangeScan.Receiver {
    private static final long MAX_CHARS = 4_000_000;

    /** A session at a node cannot send a row of any size. The first parts of longer texts are in rows of the kind PART. */
    private static final int PART_CHARS = 1 << 20;

    private static final long MAX_MS = 200;

    /** The rest of the time is for the last request, and for passing the result on. */
    private static final int TIMEOUT_DIVISOR = 4;

    /** Even a call that has spent its time on opening a past catalog makes progress. */
    private static final int MIN_CHANGES = 16;

    private final Moments moments;
    private final CollectedRows result;
    private final long beganNs = System.nanoTime();
    private final long limitNs;
    private long chars;
    private int count;

    private ListenerPage(SessionLocal session, Moments moments, CollectedRows result) {
        this.moments = moments;
        this.result = result;
        int timeoutMs = session.getQueryTimeout();
        this.limitNs =
                TimeUnit.MILLISECONDS.toNanos(timeoutMs == 0 ? MAX_MS : Math.min(MAX_MS, timeoutMs / TIMEOUT_DIVISOR));
    }

    /**
     * {@code FLOTILLA_CHANGE_PAGE(from, to, cursor, schema, table, ...)}. The changes are followed by a row of the kind END. It has the
     * offset at the end of the scan, the position of {@code to}, as its transaction the {@linkplain Moments#clockOffsetMs distance} of
     * timestamps from the clock, and as its key the cursor for the next page. If the rights of the user select the tables, the page
     * begins with a row of the kind RESTRICTED, and one of the kind READABLE for each table.
     *
     * @param from null to find the present offset, without any changes
     * @param to null for now
     * @param schema of the names that have none
     */
    public static ResultInterface read(
            Connection connection,
            @Nullable String from,
            @Nullable String to,
            @Nullable String cursor,
            @Nullable String schema,
            Value... names)
            throws SQLException {
        boolean wantsColumns = SqlFunctions.wantsColumnsOnly(connection);
        return PastFunctions.called(connection, (session, database) -> {
            try (CollectedRows result = new CollectedRows(session, columns(session), (a, b) -> 0)) {
                if (!wantsColumns) {
                    Moments moments = database.moments();
                    ListenerPage page = new ListenerPage(session, moments, result);
                    TableSelection tables = new TableSelection(session, schema, names);
                    long upToTs = to == null ? moments.nowTs() : PastFunctions.timestamp(moments, to, session);
                    ChangeOffset offset =
                            ChangeQuery.start(from == null ? moments.position(upToTs) : from, upToTs, moments, session);
                    page.addRights(tables);
                    ChangeScan.End end =
                            new ChangeScan(session, database, moments, tables, offset, page).run(upToTs, cursor);
                    tables.checkAllFound();
                    page.addRow(
                            end.offset().toString(),
                            "END",
                            moments.position(upToTs),
                            Long.toString(moments.clockOffsetMs()),
                            null,
                            null,
                            end.cursor(),
                            null,
                            null);
                }
                return result.finish();
            }
        });
    }

    /** The rows are texts, because a JSON value of H2 cannot have half of a surrogate pair. */
    private static List<Column> columns(SessionLocal session) {
        return Stream.of(
                        "CHANGE_OFFSET",
                        "KIND",
                        "POSITION",
                        "TRANSACTION_ID",
                        "SCHEMA_NAME",
                        "TABLE_NAME",
                        "ROW_KEY",
                        "OLD_ROW",
                        "NEW_ROW")
                .map(name -> new Column(session.getDatabase().sysIdentifier(name), TypeInfo.TYPE_VARCHAR))
                .toList();
    }

    private void addRights(TableSelection tables) {
        if (tables.dependsOnRights()) {
            addRow(null, "RESTRICTED", null, null, null, null, null, null, null);
            tables.readable()
                    .forEach(table -> addRow(
                            null,
                            "READABLE",
                            null,
                            null,
                            table.getSchema().getName(),
                            table.getName(),
                            null,
                            null,
                            null));
            chars = 0;
        }
    }

    @Override
    public void add(ChangeScan.Change change) {
        count++;
        int last = (Math.max(length(change.oldRow()), length(change.newRow())) - 1) / PART_CHARS;
        for (int i = 0; i < last; i++) {
            addRow(
                    null,
                    "PART",
                    null,
                    null,
                    null,
                    null,
                    part(change.key(), i),
                    part(change.oldRow(), i),
                    part(change.newRow(), i));
        }
        addRow(
                change.offset().toString(),
                change.kind().name(),
                moments.position(change.commitTs()),
                Long.toString(change.startTs()),
                change.table().schema(),
                change.table().name(),
                part(change.key(), last),
                part(change.oldRow(), last),
                part(change.newRow(), last));
    }

    private static int length(@Nullable String text) {
        return text == null ? 0 : text.length();
    }

    private static @Nullable String part(@Nullable String text, int index) {
        int start = Math.min(index * PART_CHARS, length(text));
        return text == null ? null : text.substring(start, Math.min(start + PART_CHARS, text.length()));
    }

    private void addRow(@Nullable String... texts) {
        Value[] row = new Value[texts.length];
        for (int i = 0; i < row.length; i++) {
            String text = texts[i];
            row[i] = text == null ? ValueNull.INSTANCE : ValueVarchar.get(text);
            chars += length(text);
        }
        result.add(row);
    }

    @Override
    public boolean wantsMore(boolean isBetweenPages) {
        boolean hasTime = System.nanoTime() - beganNs < limitNs;
        return isBetweenPages
                ? hasTime && chars < MAX_CHARS / 2
                : (hasTime || count < MIN_CHANGES) && chars < MAX_CHARS;
    }
}
