package org.flotilladb.region.store.txn;

import java.util.List;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.store.mvcc.MvccCommands;

/** Takes the entries that commands propose. Each command gets its response when the effects are visible. */
public interface CommandLog {
    /**
     * Proposes writes whose keys are latched. The log releases the latches, also if it rejects the writes.
     *
     * @param bringRows whether the writes add rows, which a nearly full disk rejects
     */
    void propose(
            PendingCommand command,
            MvccCommands.Writes writes,
            boolean bringRows,
            long startTs,
            List<LatchedKey> keys,
            RegionResponse response);

    void proposeUnlatched(PendingCommand command, RegionEntry.Builder entry, RegionResponse response);

    /** The last index of the log. Followers learn soon that it is committed, because a reader waits for it there. */
    long closeIndex();
}
