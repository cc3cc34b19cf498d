package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.RegionErrors;
import org.junit.jupiter.api.Test;

/** The response to a prewrite with four keys, each in a Region of its own. */
class SpanningRequestsTest {
    private final List<RegionResponse> responses = new ArrayList<>();
    private final SpanningRequests.Joined joined =
            new SpanningRequests.Joined(false, 4, responses::add, FailPoints.of(name -> false));

    @Test
    void responseWaitsForAllPartsAndNamesTheKeysWithoutLocks() {
        add("a", locked(9));
        add("b", RegionErrors.notReady("no lease"));
        add(
                "c",
                prewrite(PrewriteResponse.newBuilder()
                        .setMinCommitTs(20)
                        .addErrors(KeyError.newBuilder().setAborted("ended"))));
        assertEquals(List.of(), responses);
        add("d", locked(7));

        assertEquals(List.of(key("b"), key("c")), responses.get(0).getKeysLeftList());
        assertEquals(9, responses.get(0).getPrewrite().getMinCommitTs());
        assertEquals(1, responses.get(0).getPrewrite().getErrorsCount());
    }

    @Test
    void unknownOutcomeOfOnePartIsThatOfTheRequest() {
        add("a", locked(9));
        add("b", RegionErrors.unknown("the leader has changed"));
        add("c", RegionErrors.notReady("no lease"));
        add("d", locked(7));

        assertTrue(responses.get(0).getError().hasOutcomeUnknown());
    }

    private void add(String key, RegionResponse part) {
        joined.add(List.of(key(key)), part);
    }

    private static RegionResponse locked(long minCommitTs) {
        return prewrite(PrewriteResponse.newBuilder().setMinCommitTs(minCommitTs));
    }

    private static RegionResponse prewrite(PrewriteResponse.Builder response) {
        return RegionResponse.newBuilder().setPrewrite(response).build();
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
