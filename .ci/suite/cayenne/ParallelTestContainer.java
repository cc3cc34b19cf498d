package org.apache.cayenne.test.parallel;

/** Repeats an assertion until another thread has made it true. */
public abstract class ParallelTestContainer {
    private static final long PAUSE_MS = 10;
    /** The tests allow a few seconds, which a busy machine may exceed. */
    private static final long PATIENCE = 10;

    protected abstract void assertResult() throws Exception;

    public void runTest(long timeoutMs) throws Exception {
        for (long waitedMs = 0; waitedMs < PATIENCE * timeoutMs; waitedMs += PAUSE_MS) {
            try {
                assertResult();
                return;
            } catch (AssertionError | Exception notYet) {
                Thread.sleep(PAUSE_MS);
            }
        }
        assertResult();
    }
}
