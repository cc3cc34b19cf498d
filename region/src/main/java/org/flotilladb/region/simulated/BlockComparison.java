package org.flotilladb.region.simulated;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.blocks.BlockObserver;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.MvccReader.PageLimits;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.jspecify.annotations.Nullable;

/** Repeats each read from the blocks of a Store on its stored rows, and compares the results. */
public final class BlockComparison implements BlockObserver {
    private static final PageLimits NO_LIMITS = new PageLimits(Integer.MAX_VALUE, Integer.MAX_VALUE);

    private final Consumer<String> differs;

    /** @param differs receives the description of a difference */
    public BlockComparison(Consumer<String> differs) {
        this.differs = differs;
    }

    @Override
    public void read(KvReader stored, byte[] key, long readTs, long[] bypass, Read result) {
        Read expected = MvccReader.get(SimKvStore.undamaged(stored), key, readTs, bypass);
        if (expected.locked() != null || !Arrays.equals(expected.value(), result.value())) {
            String value = expected.locked() != null ? "a lock" : text(expected.value());
            differ("the value of " + text(key) + " at " + readTs, text(result.value()), value);
        }
    }

    @Override
    public void scanned(KvReader stored, KeySpan span, boolean reverse, long readTs, long[] bypass, Page result) {
        KvReader intact = SimKvStore.undamaged(stored);
        byte[] resume = result.resumeKey();
        KeySpan rest =
                resume == null ? span : reverse ? new KeySpan(resume, span.end()) : new KeySpan(span.start(), resume);
        String what = "the page from " + text(rest.start()) + " to " + text(rest.end()) + " at " + readTs;
        List<Pair> expected = new ArrayList<>();
        while (rest != null && rest.endsAfter(rest.start())) {
            Page page = MvccReader.scan(intact, rest, false, NO_LIMITS, readTs, bypass);
            if (page.locked() != null) {
                differ(what, "no lock", "a lock on " + text(page.resumeKey()));
                return;
            }
            expected.addAll(page.rows());
            rest = page.resumeKey() == null ? null : new KeySpan(page.resumeKey(), rest.end());
        }
        int count = expected.size();
        boolean isSame = count == result.rows().size();
        boolean isCount = result.rows().stream().allMatch(row -> row.key().length + row.value().length == 0);
        for (int i = 0; isSame && !isCount && i < count; i++) {
            isSame = isSame(
                    expected.get(reverse ? count - 1 - i : i), result.rows().get(i));
        }
        if (!isSame) {
            differ(what, text(result.rows()), text(expected));
        }
        if (result.locked() != null) {
            byte[] key = result.locked().getKey().toByteArray();
            if (!result.locked()
                    .equals(MvccReader.get(intact, key, readTs, bypass).locked())) {
                differ(what, "a lock on " + text(key), "no such lock");
            }
        }
    }

    @Override
    public void foundNewest(KvReader stored, byte[] key, @Nullable Pair version) {
        Pair expected = MvccCommands.newest(SimKvStore.undamaged(stored), key);
        boolean mayBeCollected = version != null
                && (WriteRecord.isDelete(version.value()) || WriteRecord.isLock(version.value()))
                && (expected == null || MvccKeys.commitTs(expected.key()) < MvccKeys.commitTs(version.key()));
        if (!mayBeCollected && !isSame(expected, version)) {
            differ("the newest version of " + text(key), text(version), text(expected));
        }
    }

    private static boolean isSame(@Nullable Pair one, @Nullable Pair other) {
        return one == null || other == null
                ? one == other
                : Arrays.equals(one.key(), other.key()) && Arrays.equals(one.value(), other.value());
    }

    private void differ(String what, String inBlocks, String stored) {
        differs.accept("the blocks differ in " + what + ": they have " + inBlocks + ", the data store has " + stored);
    }

    private static String text(List<Pair> rows) {
        return rows.stream().map(BlockComparison::text).toList().toString();
    }

    private static String text(@Nullable Pair row) {
        return row == null ? "none" : text(row.key()) + "=" + text(row.value());
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "none" : HexFormat.of().formatHex(bytes);
    }
}
