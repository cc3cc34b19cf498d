package org.flotilladb.region.store.common;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.flotilladb.proto.CheckVerdict;

/** The counters of a Store since it was opened. Any thread. */
public final class StoreCounters {
    private final AtomicLong onePhaseCommits = new AtomicLong();
    private final AtomicLong twoPhaseCommits = new AtomicLong();
    private final AtomicLong rounds = new AtomicLong();
    private final AtomicLong proposals = new AtomicLong();
    private final AtomicLong messagesSent = new AtomicLong();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong snapshots = new AtomicLong();
    private final AtomicLong checksEqual = new AtomicLong();
    private final AtomicLong checksCorrupt = new AtomicLong();
    private final AtomicLong checksUndecided = new AtomicLong();
    private final AtomicLong checksUnfinished = new AtomicLong();
    private final AtomicLong splits = new AtomicLong();
    private final AtomicLong rested = new AtomicLong();
    private final AtomicLong woken = new AtomicLong();

    private final AtomicLong failedRequests = new AtomicLong();
    private volatile long waiting;

    private final AtomicLong deadlocks = new AtomicLong();

    public void waiting(int transactions) {
        waiting = transactions;
    }

    private final AtomicLong lockWaits = new AtomicLong();
    private volatile long lagEntries;

    public void lockWaitBegun() {
        lockWaits.incrementAndGet();
    }

    /** Requests that have waited on this Store for the lock of another transaction. */
    public long lockWaits() {
        return lockWaits.get();
    }

    public void lag(long entries) {
        lagEntries = entries;
    }

    /** The most log entries that a replica lacks, of the active Regions led by this Store. */
    public long lagEntries() {
        return lagEntries;
    }

    public void deadlock() {
        deadlocks.incrementAndGet();
    }

    private final AtomicLong messagesInAnotherName = new AtomicLong();

    /** Counts a batch and returns the new total. */
    public long messageInAnotherName() {
        return messagesInAnotherName.incrementAndGet();
    }

    private final AtomicLong removedVersions = new AtomicLong();
    private final AtomicLong versionScans = new AtomicLong();

    public void beganVersionScan() {
        versionScans.incrementAndGet();
    }

    /** How often garbage collection has scanned a Region. */
    public long versionScans() {
        return versionScans.get();
    }

    public void removed(long versions) {
        removedVersions.addAndGet(versions);
    }

    /** Obsolete versions that garbage collection has removed from Regions led by this Store. */
    public long oldVersionsRemoved() {
        return removedVersions.get();
    }

    private final AtomicLong droppedRanges = new AtomicLong();

    public void rangeRemoved() {
        droppedRanges.incrementAndGet();
    }

    /** Dropped ranges that have been removed, of those that begin in a Region led by this Store. */
    public long droppedRangesRemoved() {
        return droppedRanges.get();
    }

    private final LongAdder leaderReads = new LongAdder();
    private final LongAdder replicaReads = new LongAdder();

    private final LongAdder severalRegionsReads = new LongAdder();

    /** @param atLeader whether this Store leads the first Region that the statement has read */
    public void newestRead(boolean atLeader, boolean ofSeveralRegions) {
        (atLeader ? leaderReads : replicaReads).increment();
        if (ofSeveralRegions) {
            severalRegionsReads.increment();
        }
    }

    /** Statements that read the newest versions of several Regions without a timestamp. */
    public long newestReadsOfSeveralRegions() {
        return severalRegionsReads.sum();
    }

    private final LongAdder staleReads = new LongAdder();
    private final LongAdder closedReads = new LongAdder();
    private final LongAdder timestampReads = new LongAdder();
    private final AtomicLong leaseHolderWaitNs = new AtomicLong();

    private final Map<String, LongAdder> remoteQueries = new ConcurrentSkipListMap<>();

    public void remoteQuery(String counter) {
        remoteQueries.computeIfAbsent(counter, name -> new LongAdder()).increment();
    }

    /** Queries of this process that read at a timestamp, by the name of the counter for their reason. */
    public Map<String, Long> remoteQueries() {
        Map<String, Long> sums = new TreeMap<>();
        remoteQueries.forEach((counter, count) -> sums.put(counter, count.sum()));
        return sums;
    }

    public void staleRead() {
        staleReads.increment();
    }

    public void closedRead() {
        closedReads.increment();
    }

    public void timestampRead() {
        timestampReads.increment();
    }

    public void waitedForLeaseHolders(long ns) {
        if (ns > 0) {
            leaseHolderWaitNs.addAndGet(ns);
        }
    }

    /** Statements that allow stale reads and were served by this Store. */
    public long staleReads() {
        return staleReads.sum();
    }

    /** Reads of a key or a page at a closed timestamp, served by replicas on this Store that do not lead. */
    public long closedReads() {
        return closedReads.sum();
    }

    /** Reads of a key or a page at a timestamp, served by leaders on this Store. */
    public long timestampReads() {
        return timestampReads.sum();
    }

    /**
     * The total time for which committed entries of Regions led by this Store have waited for lease holders, in
     * milliseconds.
     */
    public long leaseHolderWaitMs() {
        return leaseHolderWaitNs.get() / 1_000_000L;
    }

    /** Statements that read the newest versions without a timestamp from a leader on this Store. */
    public long newestReadsAtLeaders() {
        return leaderReads.sum();
    }

    /** Statements that read the newest versions without a timestamp from a lease holder on this Store. */
    public long newestReadsAtReplicas() {
        return replicaReads.sum();
    }

    public void requestFailed() {
        failedRequests.incrementAndGet();
    }

    public void onePhaseCommit() {
        onePhaseCommits.incrementAndGet();
    }

    public void twoPhaseCommit() {
        twoPhaseCommits.incrementAndGet();
    }

    private final AtomicLong mergesPrepared = new AtomicLong();
    private final AtomicLong mergesRolledBack = new AtomicLong();
    private final AtomicLong merges = new AtomicLong();
    private final AtomicLong mergesRefused = new AtomicLong();
    private final AtomicLong mergesPassed = new AtomicLong();

    public void mergePrepared() {
        mergesPrepared.incrementAndGet();
    }

    public void mergeRolledBack() {
        mergesRolledBack.incrementAndGet();
    }

    public void merged() {
        merges.incrementAndGet();
    }

    public void mergeRefused() {
        mergesRefused.incrementAndGet();
    }

    private final AtomicLong mergedForgotten = new AtomicLong();

    public void mergedForgotten() {
        mergedForgotten.incrementAndGet();
    }

    /** How often a Region led by this Store has removed merged Regions from its record. */
    public long mergedForgottenTimes() {
        return mergedForgotten.get();
    }

    public void mergePassed() {
        mergesPassed.incrementAndGet();
    }

    public void installed() {
        snapshots.incrementAndGet();
    }

    public void checked(CheckVerdict verdict) {
        switch (verdict) {
            case CHECK_EQUAL, CHECK_SINGLE -> checksEqual.incrementAndGet();
            case CHECK_CORRUPT -> checksCorrupt.incrementAndGet();
            case CHECK_UNDECIDED -> checksUndecided.incrementAndGet();
            case CHECK_INCOMPLETE, CHECK_VOID, UNRECOGNIZED -> checksUnfinished.incrementAndGet();
        }
    }

    public void splitByItself() {
        splits.incrementAndGet();
    }

    public void rested() {
        rested.incrementAndGet();
    }

    public void woken() {
        woken.incrementAndGet();
    }

    public void proposed() {
        proposals.incrementAndGet();
    }

    public void messageSent() {
        messagesSent.incrementAndGet();
    }

    public void requested() {
        requests.incrementAndGet();
    }

    public void round() {
        rounds.incrementAndGet();
    }

    /** Transactions that were committed with one log entry on this Store. */
    public long onePhaseCommits() {
        return onePhaseCommits.get();
    }

    /** Transactions whose primary was committed on this Store in a second phase. */
    public long twoPhaseCommits() {
        return twoPhaseCommits.get();
    }

    /** Snapshots that peers on this Store have installed. */
    public long snapshotsInstalled() {
        return snapshots.get();
    }

    /** Merges that were prepared by Regions led by this Store. */
    public long mergesPrepared() {
        return mergesPrepared.get();
    }

    /** Merges whose preparation was rolled back by Regions led by this Store. */
    public long mergesRolledBack() {
        return mergesRolledBack.get();
    }

    /** Requests that ended with an unexpected exception. Each is a bug, and is logged. */
    public long failedRequests() {
        return failedRequests.get();
    }

    /** Batches of Raft messages that were dropped because they named another Store than their connection. */
    public long messagesInAnotherName() {
        return messagesInAnotherName.get();
    }

    /** Transactions that wait on this Store for a lock of another transaction. */
    public long waiting() {
        return waiting;
    }

    /** Transactions that were aborted on this Store as the youngest of a deadlock cycle. */
    public long deadlocks() {
        return deadlocks.get();
    }

    /** Regions that were merged into a Region led by this Store. */
    public long merges() {
        return merges.get();
    }

    /** Merges that a Region led by this Store has rejected. */
    public long mergesRefused() {
        return mergesRefused.get();
    }

    /** Peers on this Store that learned from a snapshot that their Region had been merged. */
    public long mergesPassedBySnapshots() {
        return mergesPassed.get();
    }

    /** Consistency checks of Regions led by this Store that found all replicas equal. */
    public long checksEqual() {
        return checksEqual.get();
    }

    /** Consistency checks of Regions led by this Store that found corrupt replicas. */
    public long checksCorrupt() {
        return checksCorrupt.get();
    }

    /**
     * Consistency checks of Regions led by this Store that found different replicas without a majority of equal ones.
     */
    public long checksUndecided() {
        return checksUndecided.get();
    }

    /** Consistency checks of Regions led by this Store in which a replica did not respond or the Region has changed. */
    public long checksUnfinished() {
        return checksUnfinished.get();
    }

    /** Regions led by this Store that were split because they were too large or too busy. */
    public long splitsByThemselves() {
        return splits.get();
    }

    /** How often a peer on this Store has hibernated. */
    public long peersRested() {
        return rested.get();
    }

    /** How often a hibernated peer on this Store has woken up. */
    public long peersWoken() {
        return woken.get();
    }

    /** Log entries that commands have proposed to Regions led by this Store. */
    public long proposals() {
        return proposals.get();
    }

    /** Messages to other Stores. One may contain many Raft messages. */
    public long messagesSent() {
        return messagesSent.get();
    }

    /** Requests received over the network, from clients and from other Stores. */
    public long requests() {
        return requests.get();
    }

    /** Rounds of the loop that wrote data. */
    public long rounds() {
        return rounds.get();
    }
}
