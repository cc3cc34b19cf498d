package org.flotilladb.region.store.txn;

import java.util.List;
import java.util.function.Consumer;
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

    /** Proposes writes that need no latches. Returns null, or the error if the log refuses them; the answer is then not used. */
    RegionResponse tryPropose(MvccCommands.Writes writes, Consumer<RegionResponse> answer);

    /** Whether no split or merge can void the entries that are proposed, or the next one. */
    boolean isRangeSettled();

    /** The last index of the log. Followers learn soon that it is committed, because a reader waits for it there. */
    long closeIndex();
}
