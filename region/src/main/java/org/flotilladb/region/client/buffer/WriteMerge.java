package org.flotilladb.region.client.buffer;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Supplier;

/** Merges sources of writes that are sorted by key. Each source returns null at its end. Not thread-safe. */
final class WriteMerge {
    private record Head(BufferedWrite write, Supplier<BufferedWrite> rest) {}

    private final PriorityQueue<Head> heads;

    WriteMerge(List<Supplier<BufferedWrite>> sources, boolean reverse) {
        Comparator<Head> order = (a, b) -> {
            int byKey = Arrays.compareUnsigned(a.write.key(), b.write.key());
            return byKey == 0 ? Long.compare(b.write.position(), a.write.position()) : reverse ? -byKey : byKey;
        };
        heads = new PriorityQueue<>(order);
        sources.forEach(this::advance);
    }

    private void advance(Supplier<BufferedWrite> source) {
        BufferedWrite next = source.get();
        if (next != null) {
            heads.add(new Head(next, source));
        }
    }

    /** The next write, or null. In ascending order, the newer writes of a key come first. */
    BufferedWrite next() {
        Head head = heads.poll();
        if (head == null) {
            return null;
        }
        advance(head.rest);
        return head.write;
    }

    /** The newest write of the next key, or null. */
    BufferedWrite nextKey() {
        BufferedWrite newest = next();
        while (!heads.isEmpty() && Arrays.equals(heads.peek().write.key(), newest.key())) {
            BufferedWrite other = next();
            newest = other.position() > newest.position() ? other : newest;
        }
        return newest;
    }
}
