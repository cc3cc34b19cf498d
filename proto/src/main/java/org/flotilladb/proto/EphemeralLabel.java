package org.flotilladb.proto;

import java.util.List;

/** The label of a Store whose directory does not outlive its process, in the registry of the Placement Driver. */
public final class EphemeralLabel {
    public static final StoreLabel LABEL =
            StoreLabel.newBuilder().setKey("directory").setValue("ephemeral").build();

    private EphemeralLabel() {}

    public static boolean isIn(List<StoreLabel> labels) {
        return labels.contains(LABEL);
    }
}
