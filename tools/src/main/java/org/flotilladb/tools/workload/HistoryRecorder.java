package org.flotilladb.tools.workload;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;
import org.flotilladb.tools.history.file.HistoryWriter;

/** Records operations in memory and, during the run, in a file. Safe for use by many threads. */
final class HistoryRecorder {

    /** The largest number of operations. The checker needs more heap for longer histories. */
    private static final int MOST = 2_000_000;

    private final long originNs = System.nanoTime();
    private final HistoryWriter file;
    private final List<ClientOperation> operations = new ArrayList<>();
    private int nextId;
    private int ok;

    /** @param file the file of the history, which the caller closes; null: only in memory */
    HistoryRecorder(HistoryWriter file) {
        this.file = file;
    }

    /** A started operation. */
    record Begun(int id, int process, long invokedNs) {}

    /** Records the start of an operation, before the client sends anything. */
    Begun begin(int process, List<HistoryStep> plan) {
        int id;
        synchronized (this) {
            if (nextId == MOST) {
                throw new IllegalStateException("a history has at most " + MOST + " operations; reduce --operations");
            }
            id = nextId++;
        }
        Begun begun = new Begun(id, process, System.nanoTime() - originNs);
        if (file != null) {
            file.invoked(id, process, begun.invokedNs, plan);
        }
        return begun;
    }

    /** Records the end of an operation, after the client has received the response. */
    void end(Begun begun, OperationOutcome outcome, List<HistoryStep> steps, String error) {
        long completedNs = System.nanoTime() - originNs;
        ClientOperation operation = new ClientOperation(
                begun.id, begun.process, begun.invokedNs, completedNs, outcome, steps, error == null ? "" : error);
        if (file != null) {
            file.completed(operation);
        }
        synchronized (this) {
            operations.add(operation);
            ok += operation.isOk() ? 1 : 0;
            notifyAll();
        }
    }

    synchronized int okCount() {
        return ok;
    }

    /** Waits until the next operation ends, or until the timeout. */
    synchronized void awaitNext(long timeoutMs) throws InterruptedException {
        wait(timeoutMs);
    }

    synchronized List<ClientOperation> operations() {
        return List.copyOf(operations);
    }
}
