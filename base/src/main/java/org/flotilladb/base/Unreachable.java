package org.flotilladb.base;

import java.lang.ref.Cleaner;

/** Releases the resources of objects that were never closed. Its thread starts with the first large LOB or temporary file. */
public final class Unreachable {
    private static final Cleaner CLEANER = Cleaner.create();

    private Unreachable() {}

    /** Runs an action when the object has become unreachable. The action must not refer to the object. */
    public static Cleaner.Cleanable register(Object object, Runnable action) {
        return CLEANER.register(object, action);
    }
}
