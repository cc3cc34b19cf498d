package org.flotilladb.region.store.txn;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.store.common.RegionErrors;

/**
 * The commands of one Region that wait for a latch or a lock, in one queue per key. A command is in at most one queue.
 * A release hands the key to the first command that takes it, and passes over the others that need the same lock
 * (docs/internals/transactions.md). Used by the loop alone.
 */
final class LockWaitQueue {
    private static final int MAX_PARKED = 20_000;

    /** The commands that wait for one key, by their tickets. */
    private static final class KeyQueue {
        /** The commands that cannot continue while any other transaction has the exclusive lock. */
        final TreeMap<Long, PendingCommand> contenders = new TreeMap<>();

        /** The commands that each release executes again, such as reads that wait for a latch. */
        final TreeMap<Long, PendingCommand> others = new TreeMap<>();

        /** The transaction that all contenders wait for; 0 while only a latch stops them. */
        long holder;

        long releases;
        boolean isWaking;
    }

    private final RegionLeader leader;
    private final KeyLatches latches;
    private final MemoryLocks locks;
    private final WaitForGraph lockWaits;
    private final Consumer<PendingCommand> resume;
    private final TreeMap<byte[], KeyQueue> waiting = new TreeMap<>(Arrays::compareUnsigned);

    /** The waiting lock requests, by the start timestamp of their transaction. */
    private final TreeMap<Long, List<PendingCommand>> lockRequests = new TreeMap<>();

    private long lastTicket;
    private int count;

    /** @param resume executes a command again after its key was released or its time is over */
    LockWaitQueue(
            RegionLeader leader,
            KeyLatches latches,
            MemoryLocks locks,
            WaitForGraph lockWaits,
            Consumer<PendingCommand> resume) {
        this.leader = leader;
        this.latches = latches;
        this.locks = locks;
        this.lockWaits = lockWaits;
        this.resume = resume;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Lets a command wait until the key is released, at most until {@code deadlineNs}. */
    void park(PendingCommand command, byte[] key, long deadlineNs) {
        command.wait = null;
        add(command, key, deadlineNs, 0);
    }

    /**
     * Like {@link #park}, for the exclusive lock of another transaction. If this closes a deadlock cycle, the youngest
     * transaction gets an error.
     */
    void parkForLock(long holderStartTs, PendingCommand command, long startTs, byte[] key, long deadlineNs) {
        PendingCommand earlier = command.request.hasLockKeys() ? earlierRequest(startTs, key) : null;
        if (earlier != null) {
            // The client has repeated its request, to find out whether the leader still has it. The new request takes
            // the place in the queue.
            remove(earlier);
            command.waitKey = key;
            command.ticket = earlier.ticket;
            command.wait = earlier.wait;
            answerReplaced(earlier);
        }
        if (add(command, key, deadlineNs, holderStartTs)) {
            lockWaits.begin(this, command, startTs, holderStartTs);
        }
    }

    /** Like {@link #parkForLock}, if the lock or the request may be a shared one. Each release wakes the command. */
    void parkForAnyLock(long holderStartTs, PendingCommand command, long startTs, byte[] key, long deadlineNs) {
        if (add(command, key, deadlineNs, 0)) {
            lockWaits.begin(this, command, startTs, holderStartTs);
        }
    }

    private PendingCommand earlierRequest(long startTs, byte[] key) {
        for (PendingCommand command : lockRequests.getOrDefault(startTs, List.of())) {
            if (command.hasWaitedForLock() && Arrays.equals(command.waitKey, key)) {
                return command;
            }
        }
        return null;
    }

    private static void answerReplaced(PendingCommand command) {
        command.respond(RegionResponse.newBuilder()
                .setLockKeys(LockKeysResponse.newBuilder().setAskedAgain(true)));
    }

    RegionLeader leader() {
        return leader;
    }

    /**
     * Returns false, and rejects the command, if too many commands wait.
     *
     * @param holder the holder of the exclusive lock that the command contends for, or 0
     */
    private boolean add(PendingCommand command, byte[] key, long deadlineNs, long holder) {
        if (count >= MAX_PARKED) {
            command.answer.accept(RegionErrors.busy("too many requests wait for locks in Region "
                    + leader.region().getId()));
            return false;
        }
        count++;
        if (!Arrays.equals(command.waitKey, key)) {
            command.waitKey = key;
            command.ticket = ++lastTicket;
        }
        KeyQueue queue = waiting.computeIfAbsent(key, k -> new KeyQueue());
        command.waitDeadlineNs = deadlineNs;
        command.releasesSeen = queue.releases;
        if (holder == 0) {
            queue.others.put(command.ticket, command);
        } else {
            queue.contenders.put(command.ticket, command);
            queue.holder = holder;
        }
        if (command.request.hasLockKeys()) {
            long startTs = command.request.getLockKeys().getStartTs();
            lockRequests.computeIfAbsent(startTs, start -> new ArrayList<>(1)).add(command);
        }
        return true;
    }

    /** Removes a command from its queue. Returns false if it is in none. */
    boolean remove(PendingCommand command) {
        KeyQueue queue = waiting.get(command.waitKey);
        long ticket = command.ticket;
        if (queue == null || !(queue.contenders.remove(ticket, command) || queue.others.remove(ticket, command))) {
            return false;
        }
        count--;
        dropIfEmpty(command.waitKey, queue);
        if (command.request.hasLockKeys()) {
            long startTs = command.request.getLockKeys().getStartTs();
            lockRequests.get(startTs).remove(command);
            lockRequests.remove(startTs, List.of());
        }
        lockWaits.end(command);
        return true;
    }

    private void dropIfEmpty(byte[] key, KeyQueue queue) {
        if (!queue.isWaking && queue.contenders.isEmpty() && queue.others.isEmpty()) {
            waiting.remove(key);
        }
    }

    /** The transaction that a command waits for now, or 0. A release may have replaced the one that it has found. */
    long holder(PendingCommand command, long found) {
        KeyQueue queue = waiting.get(command.waitKey);
        return queue != null && queue.contenders.containsKey(command.ticket) ? queue.holder : found;
    }

    /** Whether the first command in the queue of a key needs the key exclusively. */
    boolean isExclusiveRequestFirst(byte[] key) {
        KeyQueue queue = waiting.get(key);
        Map.Entry<Long, PendingCommand> first = queue == null ? null : queue.others.firstEntry();
        return first != null && first.getValue().exclusive && queue.contenders.lowerKey(first.getKey()) == null;
    }

    /** Executes the commands that a released key may let continue, in the order of their arrival. */
    void wake(byte[] key) {
        KeyQueue queue = waiting.get(key);
        if (queue == null) {
            return;
        }
        queue.releases++;
        queue.holder = 0;
        if (queue.isWaking) {
            // A woken command has released the key again. Recursion would grow the stack with the queue.
            return;
        }
        queue.isWaking = true;
        for (long handled = 0; handled != queue.releases; ) {
            handled = queue.releases;
            handOver(key, queue);
        }
        queue.isWaking = false;
        dropIfEmpty(key, queue);
    }

    private void handOver(byte[] key, KeyQueue queue) {
        // These waits end before the first command runs: it must not find a wait for a lock that is released.
        ArrayDeque<PendingCommand> others = new ArrayDeque<>(queue.others.values());
        others.forEach(this::remove);
        long ticket = 0;
        while (true) {
            Long contender = isTaken(key, queue) ? null : queue.contenders.higherKey(ticket);
            boolean isContenderNext = contender != null && (others.isEmpty() || contender < others.peek().ticket);
            PendingCommand next = isContenderNext ? queue.contenders.get(contender) : others.poll();
            if (next == null) {
                return;
            }
            ticket = next.ticket;
            remove(next);
            resume.accept(next);
        }
    }

    /** Notes the new holder of a key. Returns whether the remaining contenders would only wait again. */
    private boolean isTaken(byte[] key, KeyQueue queue) {
        if (queue.holder == 0) {
            queue.holder = locks.holder(key, 0);
        }
        // A holder with another waiting request may be among the contenders, or in a deadlock with one of them.
        return queue.holder == 0 ? latches.blocks(key, true) : !lockWaits.isWaiting(queue.holder);
    }

    /** Wakes all commands that wait for other keys than these. */
    void wakeAllExcept(Predicate<byte[]> kept) {
        removeAll(find(command -> !kept.test(command.waitKey))).forEach(resume);
    }

    /** Removes and returns the lock requests of a transaction for these keys, or for all keys if the list is empty. */
    List<PendingCommand> removeLockRequests(long startTs, List<byte[]> keys) {
        List<PendingCommand> dropped = new ArrayList<>(lockRequests.getOrDefault(startTs, List.of()));
        if (!keys.isEmpty()) {
            dropped.removeIf(command -> keys.stream().noneMatch(key -> Arrays.equals(key, command.waitKey)));
        }
        return removeAll(dropped);
    }

    /**
     * Executes the commands whose time is over once more. They respond with the state that they find. So do the
     * contenders that a release has passed over: the lock may now be a stored one, whose owner their clients must check.
     */
    void expire(long nowNs) {
        if (isEmpty()) {
            return;
        }
        for (PendingCommand command : find(each -> each.waitDeadlineNs <= nowNs || isPassedOver(each))) {
            if (remove(command)) {
                resume.accept(command);
            }
        }
    }

    private boolean isPassedOver(PendingCommand command) {
        return command.releasesSeen != waiting.get(command.waitKey).releases && !latches.blocks(command.waitKey, true);
    }

    /** Removes and returns all commands. */
    List<PendingCommand> drain() {
        return removeAll(find(command -> true));
    }

    private List<PendingCommand> find(Predicate<PendingCommand> matches) {
        List<PendingCommand> found = new ArrayList<>();
        for (KeyQueue queue : waiting.values()) {
            found.addAll(queue.contenders.values());
            found.addAll(queue.others.values());
        }
        found.removeIf(matches.negate());
        return found;
    }

    private List<PendingCommand> removeAll(List<PendingCommand> commands) {
        commands.forEach(this::remove);
        return commands;
    }

    /** Like {@link #wake}, for all keys of a span. */
    void wakeWithin(byte[] first, byte[] last) {
        List.copyOf(waiting.subMap(first, true, last, true).keySet()).forEach(this::wake);
    }
}
