package org.flotilladb.proto;

import java.util.List;

/** The label that marks a Store as a witness in the registry of the Placement Driver. */
public final class WitnessLabel {
    public static final StoreLabel LABEL =
            StoreLabel.newBuilder().setKey("role").setValue("witness").build();

    private WitnessLabel() {}

    public static boolean isIn(List<StoreLabel> labels) {
        return labels.contains(LABEL);
    }
}
