package org.flotilladb.region.placement.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.RegionView;

/** Splits a Region at the keys that its leader proposes, with IDs for the new Regions and peers. */
public final class SplitCheck implements RegionCheck {
    private final IdSource ids;

    public SplitCheck(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan check(RegionView region) {
        List<ByteString> keys = region.report().getSplitKeysList();
        if (keys.isEmpty()) {
            return null;
        }
        List<OperatorStep> steps = split(region, keys, false, ids);
        return steps == null ? null : new Plan(Kind.SPLIT, "its leader proposed split keys", steps);
    }

    /**
     * The step that splits a Region at these keys. Returns null if no IDs are available, or if a membership change is
     * in progress.
     */
    public static List<OperatorStep> split(RegionView region, List<ByteString> keys, boolean byHand, IdSource ids) {
        if (region.joint()) {
            return null;
        }
        int peers = region.peers().size();
        long next = ids.take(keys.size() * (1 + peers));
        if (next == 0) {
            return null;
        }
        SplitRequest.Builder split = SplitRequest.newBuilder().addAllKeys(keys).setByHand(byHand);
        for (int i = 0; i < keys.size(); i++) {
            split.addNewRegionIds(next++);
            for (int j = 0; j < peers; j++) {
                split.addNewPeerIds(next++);
            }
        }
        return List.of(
                new OperatorStep.Split(split.build(), region.region().getEpoch().getConfVersion()));
    }
}
