package org.flotilladb.proto;

import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.flotilladb.base.threads.HeapReserve;

/**
 * Tells whether a thread has the stack and the heap to change shared state. An error in the middle of such a change would leave it half
 * done, and the threads of an application arrive at any depth and with any heap. Safe for many threads.
 */
public final class Headroom {
    /** For a call of the driver, which may load classes and then run an event loop. */
    static final Headroom CALL = new Headroom(48 << 10);

    /** For one round of an event loop. */
    public static final Headroom LOOP = new Headroom(24 << 10);

    private static final int[] NO_VALUES = {};
    /** No constant, so that the compiler does not move the large frame to a caller. */
    private final MethodHandle largeFrame;

    private Headroom(int stackBytes) {
        try {
            MethodHandles.Lookup probe = MethodHandles.lookup().defineHiddenClass(probeClass(stackBytes), true);
            largeFrame = probe.findStatic(probe.lookupClass(), "length", MethodType.methodType(int.class, int[].class));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot define the probe of the stack", e);
        }
    }

    /**
     * A class file with the method {@code static int length(int[] array)}, which uses the last of many variables. The JVM checks at each call
     * that their frame would fit, also in compiled code. That takes nanoseconds, and a recursion of the same size microseconds.
     */
    private static byte[] probeClass(int stackBytes) {
        int lastVariable = stackBytes / Long.BYTES - 1;
        return ClassFile.of()
                .build(
                        ClassDesc.of(Headroom.class.getName() + "Probe"),
                        file -> file.withMethodBody(
                                "length",
                                MethodTypeDesc.ofDescriptor("([I)I"),
                                ClassFile.ACC_STATIC,
                                code -> code.aload(0)
                                        .astore(lastVariable)
                                        .aload(lastVariable)
                                        .arraylength()
                                        .ireturn()));
    }

    /** Throws the StackOverflowError now that would otherwise occur within the work. */
    void requireStack() {
        try {
            int unused = (int) largeFrame.invokeExact(NO_VALUES);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns whether this thread has the stack, and the process its reserve of heap. */
    public boolean isAvailable() {
        try {
            requireStack();
            return HeapReserve.isAvailable();
        } catch (StackOverflowError e) {
            return false;
        }
    }
}
