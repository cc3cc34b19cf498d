import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.ModuleVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Adds the module descriptor to the one jar. The tools of the JDK would list all packages of the jar in it. This list omits
 * those below org.h2, so that they exist on the class path only, and H2 can be on the same module path.
 */
final class AddModuleInfo {
    private static final List<String> REQUIRED = List.of(
            "java.compiler", "java.management", "java.naming", "java.scripting", "jdk.management",
            "java.net.http", "jdk.net",
            "jdk.unsupported", "org.slf4j", "rocksdbjni");

    /** Used if the application has them. Spring and other automatic modules are readable through rocksdbjni, which is one, too. */
    private static final List<String> OPTIONAL = List.of(
            "com.h2database", "java.desktop", "java.instrument", "jdk.jfr", "io.smallrye.config");

    private static final List<String> EXPORTED = List.of("org/flotilladb", "org/flotilladb/micrometer", "org/flotilladb/spring");

    private static final List<String> FOR_CONSOLE =
            List.of("org/flotilladb/driver/health", "org/flotilladb/engine", "org/flotilladb/server/node/http");

    public static void main(String[] arguments) throws IOException {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(arguments[0]))) {
            Path descriptor = Files.write(jar.getPath("module-info.class"), descriptor(jar));
            // The time of the build would make the jar differ from one build to the next.
            FileTime time = Files.getLastModifiedTime(jar.getPath("META-INF/MANIFEST.MF"));
            Files.getFileAttributeView(descriptor, BasicFileAttributeView.class).setTimes(time, time, time);
        }
    }

    private static byte[] descriptor(FileSystem jar) throws IOException {
        ClassWriter file = new ClassWriter(0);
        file.visit(Opcodes.V17, Opcodes.ACC_MODULE, "module-info", null, null, null);
        // Open, because frameworks create their plug-ins by reflection.
        ModuleVisitor module = file.visitModule("org.flotilladb", Opcodes.ACC_OPEN, null);
        module.visitRequire("java.base", Opcodes.ACC_MANDATED, null);
        module.visitRequire("java.sql", Opcodes.ACC_TRANSITIVE, null);
        REQUIRED.forEach(name -> module.visitRequire(name, 0, null));
        OPTIONAL.forEach(name -> module.visitRequire(name, Opcodes.ACC_STATIC_PHASE, null));
        for (String name : packages(jar)) {
            module.visitPackage(name);
            if (EXPORTED.contains(name) || name.startsWith("org/flotilladb/raft")) {
                module.visitExport(name, 0);
            } else if (FOR_CONSOLE.contains(name)) {
                module.visitExport(name, 0, "org.flotilladb.console");
            }
        }
        module.visitUse("org/flotilladb/driver/EmbeddedNodeProvider");
        module.visitUse("org/flotilladb/server/node/http/ConsoleProvider");
        for (String service : List.of("java.sql.Driver", "org.flotilladb.driver.EmbeddedNodeProvider")) {
            String provider = Files.readString(jar.getPath("META-INF/services", service)).strip();
            module.visitProvide(service.replace('.', '/'), provider.replace('.', '/'));
        }
        module.visitEnd();
        file.visitEnd();
        return file.toByteArray();
    }

    private static List<String> packages(FileSystem jar) throws IOException {
        try (Stream<Path> files = Files.walk(jar.getPath("org/flotilladb"))) {
            return files.filter(file -> file.toString().endsWith(".class"))
                    .map(file -> file.getParent().toString())
                    .distinct()
                    .sorted()
                    .toList();
        }
    }
}
