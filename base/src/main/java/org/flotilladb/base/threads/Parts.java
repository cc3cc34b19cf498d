package org.flotilladb.base.threads;

import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * What a node or database has opened so far. The parts close in the reverse order. If one lacks the memory for that, or is still busy, it is closed
 * again later, and the parts below it wait. So no directory or port stays locked. Safe for many threads.
 */
public final class Parts implements AutoCloseable {
    private final ArrayList<AutoCloseable> opened = new ArrayList<>(16);
    private final Repair later = new Repair("close a stopped database", this::close);

    /** A part throws this if it must be closed again later. */
    public static final class StillBusyException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public StillBusyException(String message) {
            super(message);
        }
    }

    /** The part must permit a second call of {@code close} after an Error. */
    public synchronized <T extends AutoCloseable> T keep(T part) {
        opened.add(part);
        // So that the next part, which is open by then, is added in any case.
        opened.ensureCapacity(opened.size() + 1);
        return part;
    }

    /** @throws IllegalStateException if a part cannot be closed. The others are closed nevertheless */
    @Override
    public synchronized void close() {
        try {
            IllegalStateException failure = null;
            while (!opened.isEmpty()) {
                Throwable cause = closeLast();
                opened.remove(opened.size() - 1);
                if (cause != null && failure != null) {
                    failure.addSuppressed(cause);
                } else if (cause != null) {
                    failure = new IllegalStateException(
                            "a part of the node cannot be closed: " + cause.getMessage(), cause);
                }
            }
            if (failure != null) {
                throw failure;
            }
        } finally {
            if (!opened.isEmpty()) {
                later.request();
            }
        }
    }

    /** Returns a failure that another attempt would have, too. */
    private @Nullable Throwable closeLast() {
        try {
            FaultPoint.CLOSING.pass("parts");
            opened.get(opened.size() - 1).close();
            return null;
        } catch (VirtualMachineError | StillBusyException e) {
            throw e;
        } catch (Exception | Error e) {
            Mishaps.note(e);
            return e;
        }
    }
}
