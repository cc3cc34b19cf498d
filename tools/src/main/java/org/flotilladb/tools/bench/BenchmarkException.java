package org.flotilladb.tools.bench;

/** A benchmark cannot run. The message tells the user why. */
public final class BenchmarkException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BenchmarkException(String message, Throwable cause) {
        super(message, cause);
    }
}
