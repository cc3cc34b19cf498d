package org.flotilladb.driver;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.text.MessageFormat;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Workers;

/**
 * Initializes Flotilla's classes while the heap has room. Java never repeats an initializer that has failed, and the classes for conflicts,
 * elections and stops are first needed just when the heap is full. It follows the references in the class files, which works in any kind
 * of jar. Safe for use by many threads.
 */
final class EarlyClasses {
    /** A short program should not pay for this. */
    private static final long DELAY_NS = 3_000_000_000L;

    private static final String OWN = "org/flotilladb/";
    private static final String NODES = OWN + "server/node/EmbeddedNodes";

    /** Their initializers register a driver or start a thread, or belong to a relocated library. */
    private static final Pattern NEVER =
            Pattern.compile(OWN + "(Driver|FlotillaDataSource|base/Unreachable|shaded/.*)");

    /** A directory needs no network, whose classes take much memory. */
    private static final Pattern OF_NETWORK =
            Pattern.compile(OWN + "(proto/\\w+/.*|server/node/\\w+/.*|driver/session/.*)");

    /** What libraries first need to log an exception, to close a connection or under contention. */
    private static final List<String> OF_LIBRARIES = List.of(
            "ch.qos.logback.classic.spi.ThrowableProxy",
            "ch.qos.logback.classic.spi.ThrowableProxyUtil",
            "ch.qos.logback.core.pattern.SpacePadder",
            "org.slf4j.helpers.FormattingTuple",
            "io.netty.channel.group.ChannelMatchers",
            "io.netty.channel.socket.ChannelInputShutdownEvent",
            "io.netty.channel.socket.ChannelInputShutdownReadComplete",
            "io.netty.util.concurrent.ImmediateEventExecutor",
            "java.util.concurrent.FutureTask",
            "java.util.concurrent.atomic.Striped64$Cell",
            "sun.net.util.SocketExceptions");

    /** The classes that are found and not yet initialized. A database that reopens after a full heap continues with them. */
    private static final Map<JdbcUrl.Kind, Queue<String>> LEFT = new ConcurrentHashMap<>();

    private EarlyClasses() {}

    /** Returns what ends the work. A database in memory usually belongs to a test, so it does without. */
    static AutoCloseable initializeSoon(JdbcUrl.Kind kind) {
        Workers thread = new Workers("flotilla-classes", 1).endingAfter(0);
        if (kind != JdbcUrl.Kind.MEMORY
                && !(LEFT.containsKey(kind) && LEFT.get(kind).isEmpty())) {
            // The heap may soon be full again.
            thread.persist(Mishaps.fullHeaps() > 0 ? 0 : DELAY_NS, () -> initializeAll(kind, thread::isClosed));
        }
        return thread::finish;
    }

    static void initializeAll(JdbcUrl.Kind kind, BooleanSupplier isStopped) {
        OF_LIBRARIES.forEach(EarlyClasses::initialize);
        var unused = formatAsMessagesDo();
        if (!LEFT.containsKey(kind)) {
            Queue<String> found = new ConcurrentLinkedQueue<>();
            visit(kind, isStopped, found::add);
            if (isStopped.getAsBoolean()) {
                return;
            }
            LEFT.putIfAbsent(kind, found);
        }
        Queue<String> left = LEFT.get(kind);
        for (String name = left.peek(); name != null && !isStopped.getAsBoolean(); name = left.peek()) {
            initialize(name);
            left.remove(name);
        }
    }

    /** The JDK has further classes for numbers, times and stack traces, which differ between its versions. */
    private static String formatAsMessagesDo() {
        return String.format("%.1f %s", 0.1, Double.parseDouble("1.2345678901234567890e-200"))
                + MessageFormat.format("{0}", "")
                + Instant.now()
                + DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC))
                + Arrays.toString(new Throwable().getStackTrace())
                + StackWalker.getInstance().walk(Stream::count);
    }

    /** Passes the name of each class with an initializer that this kind of database may need. */
    static void visit(JdbcUrl.Kind kind, BooleanSupplier isStopped, Consumer<String> action) {
        String driver = OpenDatabases.class.getName().replace('.', '/');
        Deque<String> open = new ArrayDeque<>(kind == JdbcUrl.Kind.CLUSTER ? List.of(driver) : List.of(driver, NODES));
        Set<String> seen = new HashSet<>(open);
        while (!open.isEmpty() && !isStopped.getAsBoolean()) {
            String name = open.remove();
            boolean isSkipped = NEVER.matcher(name).matches()
                    || (kind == JdbcUrl.Kind.FILE && OF_NETWORK.matcher(name).matches());
            ClassModel file = isSkipped ? null : read(name);
            if (file == null) {
                continue;
            }
            if (file.methods().stream().anyMatch(method -> method.methodName().equalsString("<clinit>"))) {
                action.accept(name.replace('/', '.'));
            }
            for (PoolEntry constant : file.constantPool()) {
                String used = constant instanceof ClassEntry type ? type.asInternalName() : "";
                if (used.startsWith(OWN) && seen.add(used)) {
                    open.add(used);
                }
            }
        }
    }

    /** Returns null if the class loader does not give the file. */
    private static ClassModel read(String name) {
        try (InputStream in = EarlyClasses.class.getClassLoader().getResourceAsStream(name + ".class")) {
            return in == null ? null : ClassFile.of().parse(in.readAllBytes());
        } catch (IOException e) {
            return null;
        }
    }

    private static void initialize(String name) {
        if (!HeapReserve.isAvailable()) {
            // The work begins again later.
            throw new OutOfMemoryError("The Java heap has no room to initialize classes");
        }
        try {
            Class.forName(name, true, EarlyClasses.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            // It needs a library or a module that this application does without. A real use reports that.
        }
    }
}
