package org.flotilladb.region.store.blocks;

import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.jspecify.annotations.Nullable;

/** Receives each result of the blocks with the stored rows, so that a test can compare them. Called by the reading thread. */
public interface BlockObserver {
    void read(KvReader stored, byte[] key, long readTs, long[] bypass, Read result);

    void scanned(KvReader stored, KeySpan span, boolean reverse, long readTs, long[] bypass, Page result);

    void foundNewest(KvReader stored, byte[] key, @Nullable Pair version);
}
