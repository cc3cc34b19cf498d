package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.s3.FakeBucket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays the stories of {@link OperatorStory}. */
class BackupHistoryTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STORIES = Integer.getInteger("flotilla.runs", 1);

    @TempDir
    private Path folder;

    private void liveInDirectory(long firstSeed, int stories) {
        for (long seed = firstSeed; seed < firstSeed + stories; seed++) {
            new OperatorStory(seed, folder.resolve("story" + seed).toString(), refuses -> {}).live(3);
        }
    }

    @Test
    @Tag("heavy")
    void eachPromisedSecondRestoresToItsState() {
        liveInDirectory(SEED, STORIES);
    }

    @Test
    @Tag("buckets")
    void lockedBucketKeepsTheSameHistory() throws IOException {
        try (FakeBucket bucket = new FakeBucket().useInThisProcess()) {
            bucket.pageEntries = 1000;
            new OperatorStory(SEED, bucket.location("shop"), refuses -> {
                        bucket.heal();
                        bucket.inject("DELETE", refuses ? Integer.MAX_VALUE : 0, FakeBucket.error(403, "AccessDenied"));
                    })
                    .live(3);
            List<String> uploads = bucket.requests().stream()
                    .filter(request -> request.startsWith("PUT"))
                    .toList();
            assertEquals(uploads.size(), Set.copyOf(uploads).size(), "a file was replaced");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("bugs")
    void storiesFailWithout(HistoryRule rule) {
        HistoryRule.OFF.set(rule);
        try {
            System.out.println(rule + ": "
                    + assertThrows(AssertionError.class, () -> liveInDirectory(1, 25))
                            .getMessage());
        } finally {
            HistoryRule.OFF.remove();
        }
    }
}
