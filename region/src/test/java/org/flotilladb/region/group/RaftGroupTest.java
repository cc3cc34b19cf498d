package org.flotilladb.region.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.raft.HardState;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.raft.PeerStatus;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Raft group after a restart: log and data must match, and vote promises must hold. */
class RaftGroupTest {
    private static final long GROUP = 5;

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 20", "10, 10", "10, 15", "20, 20"})
    void groupOpensWhenLogContainsUnappliedEntries(long truncated, long applied) {
        assertEquals(applied, open(truncated, applied).applied());
    }

    @ParameterizedTest
    @CsvSource({"10, 0", "10, 9", "20, 19"})
    void openFailsWhenUnappliedEntriesAreMissing(long truncated, long applied) {
        StorageException refused = assertThrows(StorageException.class, () -> open(truncated, applied));
        assertEquals(StorageException.Kind.CORRUPT, refused.kind());
        assertTrue(refused.getMessage().contains("the data directory is older"), refused.getMessage());
    }

    @Test
    void openFailsWhenLogEndsBeforeAppliedIndex() {
        StorageException refused = assertThrows(StorageException.class, () -> open(10, 21));
        assertEquals(StorageException.Kind.CORRUPT, refused.kind());
        assertTrue(refused.getMessage().contains("the log directory is older"), refused.getMessage());
    }

    /**
     * A truncation after the index of a snapshot in transfer would make this snapshot useless, and the next one, too.
     */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({
        "'980, 970', 970",
        "'980, 100', 900",
        "'980, 100 snapshot 950', 950",
        "'980, 100 snapshot 500', 500",
        "'100, 100 snapshot 500', 500",
    })
    void logIsKeptForSlowPeersAndSnapshotsInTransfer(String peers, long unneeded) {
        List<PeerStatus> followed = new ArrayList<>();
        for (String each : peers.split(", ")) {
            String[] parts = each.split(" snapshot ");
            long match = Long.parseLong(parts[0]);
            long snapshot = parts.length > 1 ? Long.parseLong(parts[1]) : 0;
            followed.add(
                    new PeerStatus(followed.size() + 1, null, false, match, match + 1, false, snapshot, true, 0, ""));
        }
        assertEquals(unneeded, TruncationIndex.unneeded(followed, 1000, 100));
    }

    /** Runs rounds until the group has nothing to do, and returns the messages that it sent. */
    private static List<Message> rounds(RaftGroup group, LogStore logs) {
        List<Message> sent = new ArrayList<>();
        while (group.hasReady()) {
            LogStore.LogBatch batch = logs.batch();
            boolean sync = group.collect(batch, (from, message) -> sent.add(message));
            logs.write(batch, sync);
            group.written(0);
            group.synced(0, (from, message) -> sent.add(message));
            group.apply(new ApplyBatch(new MemoryKvStore()));
            group.finish();
        }
        return sent;
    }

    private static RaftGroup alone(LogStore logs, long applied) {
        return new RaftGroup(
                GROUP,
                1,
                new RaftGroup.Start(ConfState.ofVoters(1L), false, applied, false),
                GroupSettings.DEFAULT,
                7,
                logs,
                new LogMemory(LogMemory.DEFAULT_MAX_BYTES),
                new EmptyStateMachine(),
                index -> null,
                new LeaseClock(new ManualClock(), GroupSettings.DEFAULT, FailPoints.OFF));
    }

    /** The first entry is the empty entry of the leader. The limits are 10 entries and 10,000 bytes. */
    @ParameterizedTest(
            name = "{0} entries of {1} bytes are dropped up to {2}, and with one more after a restart to {3}")
    @CsvSource({
        "15, 100, 0, 0",
        "49, 100, 40, 41",
        "9, 1000, 0, 0",
        "9, 5000, 8, 8",
        "1, 50000, 2, 2",
    })
    void compactIndexLimitsEntriesAndBytes(int entries, int bytes, long upTo, long upToLater) throws Exception {
        LogLimit keep = new LogLimit(10, 10_000);
        LogLimit maxBehind = new LogLimit(1000, 1_000_000);
        LogStore logs = new MemoryLogStore();
        RaftGroup group = alone(logs, 0);
        rounds(group, logs);
        for (int i = 0; i < entries; i++) {
            group.propose(new byte[bytes]);
        }
        rounds(group, logs);
        assertEquals(upTo, group.compactIndex(keep, maxBehind, id -> true));
        RaftGroup again = alone(logs, entries + 1);
        rounds(again, logs);
        assertEquals(upToLater, again.compactIndex(keep, maxBehind, id -> true));
        again.allowTruncation(upToLater);
        assertEquals(0, again.compactIndex(keep, maxBehind, id -> true), "the truncation must be proposed only once");
        LogStore.LogBatch batch = logs.batch();
        again.truncate(again.applied(), batch);
        logs.write(batch, false);
        assertEquals(0, again.compactIndex(keep, maxBehind, id -> true), "the truncation must be proposed only once");
    }

    /** Whether the group grants and stores a vote for a candidate with a longer log. */
    private static boolean votes(RaftGroup group, LogStore logs, long nowNs) {
        group.step(Message.to(1, MessageType.VOTE).from(2).term(50).log(40, 40).build(), nowNs);
        boolean granted = false;
        for (Message message : rounds(group, logs)) {
            granted |= message.type() == MessageType.VOTE_RESP && message.to() == 2 && !message.reject();
        }
        return granted;
    }

    @ParameterizedTest(name = "log {0}, after a split {1}, promised {2} ms before, {3} ms since: votes {4}")
    @CsvSource({
        // Without stored state, the peer has made no promise.
        "false, false, 0, 0, true",
        // After a split, the promise of the original Region's peer applies.
        "false, true, 0, 0, false",
        "false, true, 0, 999, false",
        "false, true, 0, 1000, true",
        // A peer with stored state may have responded to a leader.
        "true, false, 0, 999, false",
        "true, false, 0, 1000, true",
        // The stored state contains a longer promise.
        "true, false, 5000, 1000, false",
        "true, false, 5000, 4999, false",
        "true, false, 5000, 5000, true",
    })
    void peerKeepsVotePromiseAfterRestart(
            boolean stored, boolean afterSplit, long promisedMs, long passedMs, boolean granted) {
        LogStore logs = new MemoryLogStore();
        if (stored) {
            LogStore.LogBatch batch = logs.batch();
            batch.setHardState(GROUP, new HardState(3, 2, 0, promisedMs * 1_000_000L));
            logs.write(batch, true);
        }
        ManualClock clock = new ManualClock();
        LeaseClock leases = new LeaseClock(clock, GroupSettings.DEFAULT, FailPoints.OFF);
        RaftGroup group = new RaftGroup(
                GROUP,
                1,
                new RaftGroup.Start(ConfState.ofVoters(1L, 2L, 3L), false, 0, afterSplit),
                GroupSettings.DEFAULT,
                7,
                logs,
                new LogMemory(LogMemory.DEFAULT_MAX_BYTES),
                new EmptyStateMachine(),
                index -> null,
                leases);
        clock.advance(passedMs * 1_000_000L);
        assertEquals(granted, votes(group, logs, leases.nowNs()));
    }

    @ParameterizedTest(name = "with a {0} entry: campaigns immediately {1}")
    @CsvSource({"NORMAL, true", "CONF_CHANGE, false", "CONF_CHANGE_V2, false"})
    void singleMemberCampaignsUnlessItsLogAddsMembers(EntryType type, boolean campaigns) {
        ConfState alone = ConfState.ofVoters(1L);
        LogStore logs = new MemoryLogStore();
        LogStore.LogBatch batch = logs.batch();
        byte[] nothing = new byte[0];
        batch.append(GROUP, List.of(new Entry(EntryType.NORMAL, 1, 1, nothing), new Entry(type, 1, 2, nothing)));
        batch.setHardState(GROUP, new HardState(1, 1, 1));
        logs.write(batch, true);
        ManualClock clock = new ManualClock();
        RaftGroup group = new RaftGroup(
                GROUP,
                1,
                new RaftGroup.Start(alone, false, 1, false),
                GroupSettings.DEFAULT,
                7,
                logs,
                new LogMemory(LogMemory.DEFAULT_MAX_BYTES),
                new EmptyStateMachine(),
                index -> null,
                new LeaseClock(clock, GroupSettings.DEFAULT, FailPoints.OFF));
        assertEquals(campaigns, group.node().term() > 1, "whether it campaigns immediately");
        if (!campaigns) {
            assertFalse(votes(group, logs, clock.nanoTime()), "a peer with a possible promise must not vote");
        }
    }

    /** A state machine without effect. */
    private static final class EmptyStateMachine implements StateMachine {
        @Override
        public void apply(Entry entry, KvBatch batch) {}

        @Override
        public void applied() {}

        @Override
        public void leadershipChanged() {}
    }

    /** Opens a group with the log entries 1 to 20, truncated up to {@code truncated}. */
    private static RaftGroup open(long truncated, long applied) {
        LogStore logs = new MemoryLogStore();
        List<Entry> entries = new ArrayList<>();
        for (long index = 1; index <= 20; index++) {
            entries.add(new Entry(EntryType.NORMAL, 1, index, new byte[0]));
        }
        LogStore.LogBatch batch = logs.batch();
        batch.append(GROUP, entries);
        if (truncated > 0) {
            batch.truncate(GROUP, truncated, 1);
        }
        logs.write(batch, true);
        LeaseClock leases = new LeaseClock(new SystemClock(), GroupSettings.DEFAULT, FailPoints.OFF);
        return new RaftGroup(
                GROUP,
                1,
                new RaftGroup.Start(ConfState.ofVoters(1L, 2L, 3L), false, applied, false),
                GroupSettings.DEFAULT,
                7,
                logs,
                new LogMemory(LogMemory.DEFAULT_MAX_BYTES),
                new EmptyStateMachine(),
                index -> null,
                leases);
    }
}
