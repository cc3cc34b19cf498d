package org.flotilladb.engine.internal.feature.backup.s3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.base.S3Server;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("buckets")
class RealBucketTest extends BucketContract {
    private static S3Server server;
    private final Map<String, String> properties = new HashMap<>();

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new S3Server(directory);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    AwsSettings settings() {
        return new AwsSettings(properties::get, server.environment()::get);
    }

    @Test
    void serverRejectsWrongSecret() {
        properties.put("aws.secretAccessKey", "hush");
        assertFails("SignatureDoesNotMatch", place("backups", "")::list);
    }

    @Test
    void largeFileAppearsWhenPublishedAndDiscardsOthers() throws IOException {
        BucketPlace place = place("backups", "large +%&/");
        byte[] content = random(2 * BucketUpload.PART_BYTES);
        try (BackupPlace.NewFile stale = place.create("stale");
                BackupPlace.NewFile file = place.create("file")) {
            stale.content().write(content);
            file.content().write(content);
            file.discardOthers(name -> true);
            assertEquals(List.of(), place.list());
            file.publish();
            assertFails("NoSuchUpload", stale::publish);
        }
        assertEquals(List.of("file"), place.list());
        assertArrayEquals(content, read(place, "file", 0, place.sizeBytes("file")));
    }

    @Test
    void listingContinuesAfterAThousandNames() throws IOException {
        BucketPlace place = place("backups", "many/");
        for (int i = 0; i < 1_005; i++) {
            write(place, "file +" + i, new byte[0]);
        }
        assertEquals(1_005, place.list().size());
    }
}
