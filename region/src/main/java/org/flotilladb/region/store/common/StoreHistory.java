package org.flotilladb.region.store.common;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.flotilladb.proto.KnownLives;
import org.flotilladb.proto.StoreLife;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;

/**
 * The way that the disk of a Store has taken: its last starts, each with the position of its log, and the position that it has reached since.
 * A disk that is set back or copied takes a second way from an earlier position. Immutable.
 *
 * @param lives the incarnations, ascending; at least one
 */
public record StoreHistory(long storeId, List<StoreLife> lives, long position) {
    private static final byte[] KEY = "l/lives".getBytes(StandardCharsets.US_ASCII);

    public static StoreHistory of(StoreLife known) {
        // Earlier releases have stored only the last incarnation. It has begun at this position or before.
        return new StoreHistory(
                known.getStoreId(),
                known.getLivesCount() > 0 ? known.getLivesList() : List.of(known),
                known.getLogPosition());
    }

    public StoreLife toProto() {
        return StoreLife.newBuilder()
                .setStoreId(storeId)
                .setLife(life())
                .setLogPosition(position)
                .addAllLives(lives)
                .build();
    }

    public long life() {
        return lives.get(lives.size() - 1).getLife();
    }

    public StoreHistory at(long laterPosition) {
        return new StoreHistory(storeId, lives, laterPosition);
    }

    /** Without the last incarnations that have written nothing. No vote or acknowledgment depends on them. */
    public StoreHistory written() {
        int count = lives.size();
        while (count > 1 && lives.get(count - 1).getLogPosition() >= position) {
            count--;
        }
        return new StoreHistory(storeId, lives.subList(0, count), position);
    }

    /** Whether the other history contains this one. An incarnation ends where the next one starts. */
    public boolean leadsTo(StoreHistory later) {
        for (int i = 0; i < later.lives.size(); i++) {
            if (later.lives.get(i).getLife() == life()) {
                return position
                        <= (i + 1 < later.lives.size() ? later.lives.get(i + 1).getLogPosition() : later.position);
            }
        }
        // Either this incarnation is older than the other history, or the disk was set back to a time before it.
        return position <= later.lives.get(0).getLogPosition();
    }

    /** Whether no single disk can have had both histories. */
    public boolean contradicts(StoreHistory other) {
        return !leadsTo(other) && !other.leadsTo(this);
    }

    /** Whether a running Store with that history lacks a part of this one. A late message of a known incarnation shows no loss. */
    public boolean isLostIn(StoreHistory present) {
        return contradicts(present)
                || (!leadsTo(present) && lives.stream().noneMatch(each -> each.getLife() == present.life()));
    }

    /** What a Store has recorded of itself and of the others. */
    public static KnownLives read(KvReader data) {
        byte[] stored = data.get(Family.META, KEY);
        try {
            return stored == null ? KnownLives.getDefaultInstance() : KnownLives.parseFrom(stored);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "the record of this Store's starts is damaged", e);
        }
    }

    public static void write(KnownLives known, KvBatch batch) {
        batch.put(Family.META, KEY, known.toByteArray());
    }
}
