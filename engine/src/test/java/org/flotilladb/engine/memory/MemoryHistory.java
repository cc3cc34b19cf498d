package org.flotilladb.engine.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** The changes of a {@link MemoryCluster}, in one page. It collects no garbage, so it needs no holds. */
record MemoryHistory(MemoryCluster cluster) implements KeyHistory {
    @Override
    public long now() {
        return cluster.advance(0, 0);
    }

    @Override
    public long origin() {
        return cluster.origin;
    }

    @Override
    public Limits limits() {
        return new Limits(1, 0, 0);
    }

    @Override
    public KeySpace at(long timestamp) {
        throw new KeySpaceException(FailureKind.REFUSED, "This key space has only its changes.");
    }

    @Override
    public <E extends Exception> void changes(
            List<byte[]> prefixes,
            long afterTs,
            long upToTs,
            boolean withOldValues,
            NextVersion first,
            PageReceiver<E> pages)
            throws E {
        List<KeyVersion> page = new ArrayList<>();
        for (byte[] prefix : prefixes.stream().sorted(Arrays::compareUnsigned).toList()) {
            cluster.data.subMap(prefix, KeyBytes.after(prefix)).forEach((key, newest) -> {
                for (var each = MemoryCluster.at(newest, upToTs);
                        each != null && each.time > afterTs;
                        each = each.older) {
                    page.add(new KeyVersion(key, each.time, each.time, each.value, null));
                }
            });
        }
        pages.accept(page, null);
    }

    @Override
    public void hold(byte[] key, long timestamp) {}
}
