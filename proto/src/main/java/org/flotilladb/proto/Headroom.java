package org.flotilladb.proto;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.ref.SoftReference;
import java.util.concurrent.locks.LockSupport;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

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
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot define the probe of the stack", e);
        }
    }

    /**
     * A class file with the method {@code static int length(int[] array)}, which declares many unused variables. The JVM checks at each call
     * that their frame would fit, also in compiled code. That takes nanoseconds, and a recursion of the same size microseconds.
     */
    private static byte[] probeClass(int stackBytes) {
        ClassWriter file = new ClassWriter(0);
        file.visit(
                Opcodes.V17,
                Opcodes.ACC_FINAL,
                Headroom.class.getName().replace('.', '/') + "Probe",
                null,
                "java/lang/Object",
                null);
        MethodVisitor code = file.visitMethod(Opcodes.ACC_STATIC, "length", "([I)I", null, null);
        code.visitVarInsn(Opcodes.ALOAD, 0);
        code.visitInsn(Opcodes.ARRAYLENGTH);
        code.visitInsn(Opcodes.IRETURN);
        code.visitMaxs(1, stackBytes / Long.BYTES);
        return file.toByteArray();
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

    /** Returns whether the process has its reserve of heap. */
    public static boolean hasHeap() {
        if (reserve.get() != null) {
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
        if (reserve.get() != null || System.nanoTime() - nextAttemptNs < 0 || hasHeap()) {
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
