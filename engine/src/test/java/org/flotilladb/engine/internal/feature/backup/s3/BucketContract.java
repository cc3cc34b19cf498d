package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** What {@link BackupPlace} promises, for the fake and for a real server. */
abstract class BucketContract {
    static final byte[] SMALL = "0123456789".getBytes(UTF_8);

    abstract AwsSettings settings();

    BucketPlace place(String bucket, String prefix) {
        return new BucketPlace(new BucketClient(bucket, settings(), 60_000, 0), prefix);
    }

    @Test
    void placeWritesListsReadsAndDeletesBelowAnyPrefix() throws IOException {
        String prefix = "a b+c%20&d=*~#/gr\u00f6\u00dfe/";
        BucketPlace place = place("backups", prefix);
        assertEquals(List.of(), place.list());
        write(place, "one", new byte[3]);
        write(place, "one", SMALL);
        write(place, "empty +", new byte[0]);
        write(place("backups", prefix + "below/"), "two", SMALL);
        try (BackupPlace.NewFile discarded = place.create("discarded")) {
            discarded.content().write(1);
        }
        assertEquals(Set.of("one", "empty +", "below"), Set.copyOf(place.list()));
        assertTrue(place("backups", "").list().contains("a b+c%20&d=*~#"));
        assertEquals(10, place.sizeBytes("one"));
        assertEquals(0, place.sizeBytes("empty +"));
        assertArrayEquals(SMALL, read(place, "one", 0, 10));
        assertEquals("345", new String(read(place, "one", 3, 3), UTF_8));
        assertEquals(0, read(place, "empty +", 0, 0).length);
        place.delete("one");
        place.delete("one");
        assertThrows(NoSuchFileException.class, () -> place.sizeBytes("one"));
        assertThrows(NoSuchFileException.class, () -> place.read("one", 0, 1));
    }

    @Test
    void missingBucketIsNeitherEmptyNorAMissingFile() {
        BucketPlace place = place("missing", "shop/");
        assertFails("create the bucket", place::list);
        assertFails("create the bucket", () -> place.sizeBytes("one"));
        assertFails("create the bucket", () -> place.read("one", 0, 1));
    }

    static byte[] random(int sizeBytes) {
        byte[] bytes = new byte[sizeBytes];
        new Random(1).nextBytes(bytes);
        return bytes;
    }

    static void write(BackupPlace place, String name, byte[] content) throws IOException {
        try (BackupPlace.NewFile file = place.create(name)) {
            file.content().write(content);
            file.publish();
        }
    }

    static byte[] read(BackupPlace place, String name, long offset, long lengthBytes) throws IOException {
        try (InputStream in = place.read(name, offset, lengthBytes)) {
            return in.readAllBytes();
        }
    }

    static void assertFails(String part, Executable action) {
        String message = assertThrows(BucketException.class, action).getMessage();
        assertTrue(message.contains(part) && !message.endsWith(".") && !message.contains("hush"), message);
    }
}
