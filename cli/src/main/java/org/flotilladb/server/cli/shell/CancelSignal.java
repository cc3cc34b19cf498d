package org.flotilladb.server.cli.shell;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Ctrl-C. It stays raised until the next input, because it also ends the output of rows and a script. Thread-safe. */
public final class CancelSignal {
    private volatile CountDownLatch raised = new CountDownLatch(1);
    private volatile Statement running;

    public void raise() throws SQLException {
        raised.countDown();
        Statement statement = running;
        if (statement != null && !statement.isClosed()) {
            statement.cancel();
        }
    }

    public boolean isRaised() {
        return raised.getCount() == 0;
    }

    public void clear() {
        raised = new CountDownLatch(1);
    }

    /** Returns the statement, which the signal now cancels. */
    Statement watch(Statement statement) {
        running = statement;
        return statement;
    }

    /** Waits for the signal, and returns whether it has come in time. */
    boolean await(long timeoutMs) {
        try {
            return raised.await(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
