package org.flotilladb.engine.internal.activity;

import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.Threshold;
import jdk.jfr.Timespan;
import org.flotilladb.engine.keyspace.StatementWaits.RequestKind;
import org.jspecify.annotations.Nullable;

/** Reports statements to Java Flight Recorder. A runtime image may lack its module, and must then not load this class. */
final class StatementEvent {
    @Name("org.flotilladb.Statement")
    @Label("SQL Statement")
    @Description("A statement or commit of Flotilla, without its values")
    @Category("Flotilla")
    @Threshold("20 ms")
    static final class Recorded extends Event {
        @Label("Statement")
        String statement = "";

        @Label("Session")
        long session;

        @Label("Rows")
        long rows;

        @Label("Requests")
        int requests;

        @Label("Retries")
        int retries;

        @Label("Wait for Reads")
        @Timespan
        long readWait;

        @Label("Wait for Locks")
        @Timespan
        long lockWait;

        @Label("Wait for the Commit")
        @Timespan
        long commitWait;

        @Label("SQLState")
        String sqlState = "";
    }

    private StatementEvent() {}

    static @Nullable Object beginIfRecorded() {
        // The class of an event takes long to load.
        return FlightRecorder.isInitialized() ? begin() : null;
    }

    private static @Nullable Object begin() {
        Recorded event = new Recorded();
        event.begin();
        return event.isEnabled() ? event : null;
    }

    static void end(Object begun, StatementRun run) {
        Recorded event = (Recorded) begun;
        event.end();
        if (event.shouldCommit()) {
            event.statement = run.usage().key.text();
            event.session = run.session();
            event.rows = run.rows();
            event.requests = run.waits().requests();
            event.retries = run.retries();
            event.readWait = run.waits().waitedNs(RequestKind.READ);
            event.lockWait = run.waits().waitedNs(RequestKind.LOCK);
            event.commitWait = run.waits().waitedNs(RequestKind.COMMIT);
            event.sqlState = run.sqlState();
            event.commit();
        }
    }
}
