import java.io.File;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Writes the list for InliningLimit: the methods on the paths of statements that are too large to be worth inlining. A
 * compiler directive can name methods, but no size. It reads the classes of its own class path, and writes one file.
 */
final class ListLargeMethods {
    /** In bytes of bytecode. The JVM itself inlines no method above the upper limit, its FreqInlineSize. */
    private static final int MAX_INLINED_BYTES = 35;

    private static final int MAX_LISTED_BYTES = 325;

    /** The compiler searches the list at each call that it compiles, so it has only code that each statement or commit may run. */
    private static final Pattern CLASSES = Pattern.compile(String.join(
            "|",
            "org/flotilladb/driver/(cluster|jdbc|keyspace)/.*",
            "org/flotilladb/engine/internal/(activity|catalog|h2|sequence|session|table|txn)/.*",
            "org/flotilladb/engine/internal/mirror/(AdminPasswords|AuthenticatedUsers).*",
            "org/flotilladb/engine/internal/pushdown/(PushdownCursor|ScanPushdown|SearchPlan)",
            "org/flotilladb/region/(client|group|runtime|storage/rocksdb)/.*",
            "org/flotilladb/region/placement/(PlacementGroup|Timestamp|SequenceRanges)[^/]*",
            "org/flotilladb/region/store/((blocks|cluster|common|host|mvcc|read|replica|txn)/)?[^/]*",
            "org/flotilladb/raft/.*",
            "org/flotilladb/proto/netty/[^/]*",
            "org/flotilladb/proto/(Envelope|Raft|Group|Region(Request|Response|Entry|Epoch)|Context|Lock(Keys|Owner|Grant)|Prewrite"
                    + "|Commit|Mutation|Fence|Late|Early|Row|Timestamp|Sequence|Placement(Request|Response)|MessageGroup|Key)[^/]*",
            "org/h2/(command/Command|command/Prepared|engine/SessionLocal|jdbc/Jdbc(Connection|Statement|Prepared))[^/]*",
            "org/h2/(command/(query/(Query|Select)|dml/(Insert|Update|Delete|SetClauseList))|mvstore/tx/|result/LocalResult)[^/]*",
            "org/h2/(mvstore/MVMap|table/TableFilter|table/Table|index/IndexCursor)",
            "io/netty/channel/(nio/|socket/nio/)?(Abstract|ChannelOutboundBuffer|DefaultChannelPipeline|Nio)[^/]*",
            "io/netty/(buffer/Adaptive|handler/codec/(ByteToMessage|LengthFieldBased)|util/concurrent/DefaultPromise)[^/]*",
            "com/google/protobuf/(CodedInputStream.ArrayDecoder|CodedOutputStream.ArrayEncoder|SingleFieldBuilder|AbstractParser)",
            "java/util/(TreeMap|HashMap|LinkedHashMap|stream/AbstractPipeline)",
            "java/util/concurrent/(CompletableFuture|Concurrent(HashMap|SkipListMap|LinkedQueue)|ScheduledThreadPoolExecutor)[^/]*",
            "java/lang/ThreadLocal.ThreadLocalMap",
            "sun/nio/ch/(SocketChannelImpl|IOUtil)"));

    /** Classes of those packages that no statement runs. */
    private static final Pattern RARE_CLASSES =
            Pattern.compile(".*/(ActivePeers|HibernationManager|StoreFailureDetector|StalenessFunction|SqlFunctions)\\b.*");

    private static final Set<String> METHODS = new TreeSet<>();

    public static void main(String[] arguments) throws IOException {
        addClasses(FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules/java.base"));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (entry.endsWith(".jar")) {
                try (FileSystem jar = FileSystems.newFileSystem(Path.of(entry))) {
                    addClasses(jar.getPath("/"));
                }
            } else {
                addClasses(Path.of(entry));
            }
        }
        Path file = Path.of(arguments[0]);
        String list = String.join("\n", METHODS)
                .replace("org/h2/", "{h2}")
                .replace("io/netty/", "{netty}")
                .replace("com/google/protobuf/", "{protobuf}");
        // A new file would give a new jar, and Maven would compile the modules that use it again.
        if (!Files.exists(file) || !Files.readString(file).equals(list)) {
            Files.writeString(file, list);
        }
    }

    private static void addClasses(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                String name = root.relativize(file).toString().replace(File.separatorChar, '/');
                if (name.endsWith(".class")
                        && CLASSES.matcher(name).region(0, name.lastIndexOf('.')).matches()
                        && !RARE_CLASSES.matcher(name).matches()) {
                    addMethods(ClassFile.of().parse(file));
                }
            }
        }
    }

    private static void addMethods(ClassModel file) {
        for (MethodModel method : file.methods()) {
            String name = method.methodName().stringValue();
            int sizeBytes = method.findAttribute(Attributes.code()).map(CodeAttribute::codeLength).orElse(0);
            if (sizeBytes > MAX_INLINED_BYTES && sizeBytes <= MAX_LISTED_BYTES && !isRare(name)) {
                METHODS.add(file.thisClass().asInternalName() + "." + name);
            }
        }
    }

    private static boolean isRare(String method) {
        return Set.of("<clinit>", "toString", "hashCode", "clear").contains(method);
    }
}
