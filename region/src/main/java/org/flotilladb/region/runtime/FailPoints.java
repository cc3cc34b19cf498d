package org.flotilladb.region.runtime;

import java.util.function.Predicate;

/**
 * Named places in the code where a test injects failures. They work only if the system property {@value #PROPERTY} is
 * true when this class is initialized. Otherwise {@link #hit} is a constant, and the JIT compiler removes the branches.
 */
public final class FailPoints {
    public static final String PROPERTY = "flotilla.failPoints";
    public static final FailPoints OFF = new FailPoints(name -> false);

    private static final boolean ENABLED = Boolean.getBoolean(PROPERTY);

    private final Predicate<String> isOn;

    private FailPoints(Predicate<String> isOn) {
        this.isOn = isOn;
    }

    /** @throws IllegalStateException without the property, because a test would then pass without its failure */
    public static FailPoints of(Predicate<String> isOn) {
        if (!ENABLED) {
            throw new IllegalStateException("fail points are off: start Java with -D" + PROPERTY + "=true");
        }
        return new FailPoints(isOn);
    }

    /** Returns whether the place must simulate its failure now. May throw an exception to simulate a crash. */
    public boolean hit(String name) {
        return ENABLED && isOn.test(name);
    }
}
