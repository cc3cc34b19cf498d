package org.flotilladb.proto;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.ref.SoftReference;
import java.util.concurrent.locks.LockSupport;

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
    private static final int RESERVE_PARTS = 32;
    private static final int RESERVE_PART_BYTES =
            (int) Math.min(128 << 10, Runtime.getRuntime().maxMemory() / 1024);
    private static final long MAX_HEAP_WAIT_NS = 2_000_000_000L;
    private static final long HEAP_PAUSE_NS = 50_000_000L;

    /** A heap that stays nearly full must not delay each round. */
    private static final long WITHOUT_RESERVE_NS = 10_000_000_000L;

    /** The JVM frees this before it throws an OutOfMemoryError, so work that has begun can end. */
    private static volatile SoftReference<byte[][]> reserve = new SoftReference<>(null);

    private static volatile long nextAttemptNs = System.nanoTime();

    /** No constant, so that the compiler does not move the large frame to a caller. */
    private final MethodHandle largeFrame;

    private Headroom(int stackBytes) {
        try {
            MethodHandles.Lookup probe = MethodHandles.lookup().defineHiddenClass(probeClass(stackBytes), true);
            largeFrame = probe.findStatic(probe.lookupClass(), "length", MethodType.methodType(int.class, int[].class));
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException("cannot define the probe of the stack", e);
        }
    }

    /**
     * A class file with the method {@code static int length(int[] array)}, which declares many unused variables. The JVM checks at each call
     * that their frame would fit, also in compiled code. That takes nanoseconds, and a recursion of the same size microseconds.
     */
    private static byte[] probeClass(int stackBytes) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        String[] texts = {
            Headroom.class.getName().replace('.', '/') + "Probe", "java/lang/Object", "length", "([I)I", "Code"
        };
        // The magic number, version 61, and the number of constants plus 1.
        writeShorts(out, 0xcafe, 0xbabe, 0, 61, texts.length + 3);
        for (String text : texts) {
            out.writeByte(1);
            out.writeUTF(text);
        }
        // Constants 6 and 7 are the classes with the first two names.
        out.write(new byte[] {7, 0, 1, 7, 0, 2});
        // A final class without interfaces and fields. Its one static method has the attribute Code of 15 bytes.
        writeShorts(out, 0x10, 6, 7, 0, 0, 1, 0x08, 3, 4, 1, 5, 0, 15);
        // The sizes of operands, variables and code; then aload_0, arraylength, ireturn; no handlers or attributes.
        writeShorts(out, 1, stackBytes / Long.BYTES, 0, 3);
        out.write(new byte[] {0x2a, (byte) 0xbe, (byte) 0xac});
        writeShorts(out, 0, 0, 0);
        return bytes.toByteArray();
    }

    private static void writeShorts(DataOutputStream out, int... values) throws IOException {
        for (int value : values) {
            out.writeShort(value);
        }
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
            return hasHeap();
        } catch (StackOverflowError e) {
            return false;
        }
    }

    private static boolean hasHeap() {
        if (reserve.get() != null || System.nanoTime() - nextAttemptNs < 0) {
            return true;
        }
        try {
            reserve = new SoftReference<>(new byte[RESERVE_PARTS][RESERVE_PART_BYTES]);
            return true;
        } catch (OutOfMemoryError e) {
            return false;
        }
    }

    /** Waits for a short time if the heap is full. The thread that has filled it usually fails and frees it. */
    public static void awaitHeap() {
        if (hasHeap()) {
            return;
        }
        long beganNs = System.nanoTime();
        do {
            if (System.nanoTime() - beganNs > MAX_HEAP_WAIT_NS) {
                nextAttemptNs = System.nanoTime() + WITHOUT_RESERVE_NS;
                return;
            }
            LockSupport.parkNanos(HEAP_PAUSE_NS);
        } while (!hasHeap());
    }
}
