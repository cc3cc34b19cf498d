package org.flotilladb.engine.internal.mirror;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.earlier.UnrecordedEnums;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * The keys of an index contain the number of an ENUM value, which depends on ZERO_BASED_ENUMS. All processes count as the
 * {@link RecordedSettings} say, whatever their URL is. Stateless.
 */
final class EnumKeys {

    private EnumKeys() {}

    /** Returns what a key adds to the numbers of this process. */
    static int offset(CatalogMirror mirror) {
        // The first object records the settings of its process.
        if (mirror.catalog().isEmpty()) {
            return 0;
        }
        boolean recorded = RecordedSettings.read(mirror).hasZeroBasedEnums();
        return (recorded ? 0 : 1) - (mirror.database().zeroBasedEnums() ? 0 : 1);
    }

    /** Corrects a record that the entries contradict, and then throws, so that the mirror is opened again. */
    static void verify(CatalogMirror mirror) {
        if (!UnrecordedEnums.followUrl(mirror)) {
            return;
        }
        byte[] key = CatalogKeys.settings(mirror.databaseId());
        mirror.transactions().run(recorder -> {
            RecordedSettings recorded = RecordedSettings.of(recorder.get(key));
            recorder.put(
                    key,
                    recorded.withZeroBasedEnums(mirror.keeper().zeroBasedEnums())
                            .toBytes());
            return 0;
        });
        throw new KeySpaceException(FailureKind.STALE_SCHEMA, "the recorded settings have changed");
    }
}
