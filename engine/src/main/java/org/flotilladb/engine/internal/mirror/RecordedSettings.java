package org.flotilladb.engine.internal.mirror;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.mode.DefaultNullOrdering;
import org.h2.util.Utils;

/**
 * The settings with which the first object of a database was defined, as far as definitions can depend on them and H2 does not
 * store them. Immutable.
 *
 * @param isTranslated false if the database is of an earlier release, whose generated columns need a mode to translate them
 */
record RecordedSettings(Map<String, String> values, boolean isTranslated) {
    private static final String MODE = "MODE";
    private static final String NULL_ORDERING = "DEFAULT_NULL_ORDERING";
    private static final String TO_LOWER = "DATABASE_TO_LOWER";
    private static final String TO_UPPER = "DATABASE_TO_UPPER";
    private static final String ANY_CASE = "CASE_INSENSITIVE_IDENTIFIERS";
    private static final String ZERO_BASED_ENUMS = "ZERO_BASED_ENUMS";

    /** Other settings of H2 can run code, and any client of the database can write the record. */
    private static final Set<String> KEYS =
            Set.of(MODE, NULL_ORDERING, TO_LOWER, TO_UPPER, ZERO_BASED_ENUMS, ANY_CASE, "DEFAULT_ESCAPE");

    /** What a database of an earlier release may need, which has no record. */
    static final RecordedSettings LOWER_CASE = new RecordedSettings(Map.of(TO_LOWER, "TRUE"), false);

    /** @param url the settings with which the database was opened. SET may have changed some of them */
    static RecordedSettings of(Map<String, String> url, Database database) {
        Map<String, String> values = new TreeMap<>(url);
        values.keySet().retainAll(KEYS);
        values.put(MODE, database.getMode().getName());
        values.put(NULL_ORDERING, database.getDefaultNullOrdering().name());
        values.remove(MODE, Mode.getRegular().getName());
        values.remove(NULL_ORDERING, DefaultNullOrdering.LOW.name());
        return new RecordedSettings(values, true);
    }

    /** Reads the newest record. The one that a process has read first is missing if the database was empty then. */
    static RecordedSettings read(MirrorContext mirror) {
        return of(mirror.transactions().read(reader -> reader.get(CatalogKeys.settings(mirror.databaseId()))));
    }

    /** @param stored null if the database has no record */
    static RecordedSettings of(byte[] stored) {
        Map<String, String> values = new TreeMap<>();
        RowReader in = new RowReader(stored == null ? new byte[1] : stored);
        for (int left = in.count(); left > 0; left--) {
            values.put(in.text(), in.text());
        }
        values.keySet().retainAll(KEYS);
        values.computeIfPresent(MODE, (key, name) -> Mode.getInstance(name) == null ? null : name);
        return new RecordedSettings(values, stored != null && in.position() < stored.length);
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(values.size());
        values.forEach((key, value) -> {
            out.text(key);
            out.text(value);
        });
        if (isTranslated) {
            out.write(1);
        }
        return out.toBytes();
    }

    Mode mode() {
        return values.containsKey(MODE) ? Mode.getInstance(values.get(MODE)) : Mode.getRegular();
    }

    boolean hasZeroBasedEnums() {
        return Utils.parseBoolean(values.get(ZERO_BASED_ENUMS), false, false);
    }

    RecordedSettings withZeroBasedEnums(boolean isZeroBased) {
        Map<String, String> changed = new TreeMap<>(values);
        changed.put(ZERO_BASED_ENUMS, isZeroBased ? "TRUE" : "FALSE");
        return new RecordedSettings(changed, isTranslated);
    }

    /** Adds the settings that a URL omits. */
    Map<String, String> completing(Map<String, String> url) {
        Map<String, String> all = new TreeMap<>(values);
        if (url.containsKey(TO_LOWER) || url.containsKey(TO_UPPER)) {
            all.keySet().removeAll(Set.of(TO_LOWER, TO_UPPER));
        }
        all.putAll(url);
        return all;
    }

    /** Without the settings for names, which cannot change while the process has sessions. */
    RecordedSettings withoutNames() {
        Map<String, String> others = new TreeMap<>(values);
        others.keySet().removeAll(Set.of(TO_LOWER, TO_UPPER, ANY_CASE));
        return new RecordedSettings(others, isTranslated);
    }
}
