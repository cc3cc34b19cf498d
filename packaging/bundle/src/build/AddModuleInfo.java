import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.attribute.ModuleAttribute;
import java.lang.classfile.attribute.ModulePackagesAttribute;
import java.lang.constant.ClassDesc;
import java.lang.constant.ModuleDesc;
import java.lang.constant.PackageDesc;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;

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

    private static final String NODES = "org.flotilladb.driver.EmbeddedNodeProvider";

    public static void main(String[] arguments) throws IOException {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(arguments[0]))) {
            Path descriptor = Files.write(jar.getPath("module-info.class"), descriptor(jar));
            // The time of the build would make the jar differ from one build to the next.
            FileTime time = Files.getLastModifiedTime(jar.getPath("META-INF/MANIFEST.MF"));
            Files.getFileAttributeView(descriptor, BasicFileAttributeView.class).setTimes(time, time, time);
        }
    }

    private static byte[] descriptor(FileSystem jar) throws IOException {
        List<PackageDesc> packages = packages(jar).stream().map(PackageDesc::ofInternalName).toList();
        ClassDesc driver = provider(jar, "java.sql.Driver");
        ClassDesc nodes = provider(jar, NODES);
        ModuleAttribute descriptor = ModuleAttribute.of(ModuleDesc.of("org.flotilladb"), module -> {
            // Open, because frameworks create their plug-ins by reflection.
            module.moduleFlags(ClassFile.ACC_OPEN);
            module.requires(ModuleDesc.of("java.base"), ClassFile.ACC_MANDATED, null);
            module.requires(ModuleDesc.of("java.sql"), ClassFile.ACC_TRANSITIVE, null);
            REQUIRED.forEach(name -> module.requires(ModuleDesc.of(name), 0, null));
            OPTIONAL.forEach(name -> module.requires(ModuleDesc.of(name), ClassFile.ACC_STATIC_PHASE, null));
            for (PackageDesc each : packages) {
                String name = each.internalName();
                if (EXPORTED.contains(name) || name.startsWith("org/flotilladb/raft")) {
                    module.exports(each, 0);
                } else if (FOR_CONSOLE.contains(name)) {
                    module.exports(each, 0, ModuleDesc.of("org.flotilladb.console"));
                }
            }
            module.uses(ClassDesc.of(NODES));
            module.uses(ClassDesc.of("org.flotilladb.server.node.http.ConsoleProvider"));
            module.provides(ClassDesc.of("java.sql.Driver"), driver);
            module.provides(ClassDesc.of(NODES), nodes);
        });
        return ClassFile.of().buildModule(descriptor, file -> file.withVersion(ClassFile.JAVA_25_VERSION, 0)
                .with(ModulePackagesAttribute.ofNames(packages)));
    }

    private static ClassDesc provider(FileSystem jar, String service) throws IOException {
        return ClassDesc.of(Files.readString(jar.getPath("META-INF/services", service)).strip());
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
