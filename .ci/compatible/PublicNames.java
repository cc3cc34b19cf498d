import java.lang.reflect.*;
import java.sql.*;
import java.util.*;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Prints the public names of the build on the class path, one in a line. The arguments are names of SQL functions. */
public class PublicNames {
    private static final Pattern PUBLIC_PACKAGES = Pattern.compile("org/flotilladb/((raft/|junit/|testcontainers/)?[^/-]+|spring/OnChange|micrometer/FlotillaMetrics)\\.class");
    private static final Pattern OWN_TYPE = Pattern.compile("org\\.flotilladb\\.([a-z]\\w*\\.)*[A-Z][\\w$]*");
    /** H2's errors for an unknown function and for a wrong number of arguments. */
    private static final Set<Integer> NO_SUCH_FUNCTION = Set.of(90022, 90087, 7001);

    public static void main(String[] functions) throws Exception {
        printTypes();
        printCommand(allCommands(), "command");
        // For an incomplete URL the driver lists the settings of all forms.
        for (String form : List.of("", "mem:x", "file:x", "//127.0.0.1/x")) {
            for (DriverPropertyInfo setting : new org.flotilladb.Driver().getPropertyInfo("jdbc:flotilla:" + form, new Properties())) {
                System.out.println("setting " + form + " " + setting.name);
            }
        }
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:names")) {
            connection.createStatement().execute("CREATE TABLE t (id INT PRIMARY KEY)");
            for (String function : functions) {
                printFunction(connection, function);
            }
            List<String> tables = new ArrayList<>(List.of("FLOTILLA_STATUS()", "FLOTILLA_CHECK()", "FLOTILLA_REGIONS('T')", "FLOTILLA_CHANGES(NULL, NULL)"));
            ResultSet listed = connection.getMetaData().getTables(null, "FLOTILLA", null, null);
            while (listed.next()) {
                tables.add("FLOTILLA." + listed.getString("TABLE_NAME"));
            }
            for (String table : tables) {
                ResultSetMetaData columns = connection.createStatement().executeQuery("SELECT * FROM " + table).getMetaData();
                for (int i = 1; i <= columns.getColumnCount(); i++) {
                    System.out.println("column " + table + "." + columns.getColumnLabel(i) + " " + columns.getColumnTypeName(i));
                }
            }
        }
    }

    /** The types of the public packages, and all types of the project that their signatures lead to. */
    private static void printTypes() throws Exception {
        Deque<String> open = new ArrayDeque<>();
        for (String path : System.getProperty("java.class.path").split(":")) {
            if (path.endsWith(".jar")) {
                try (JarFile jar = new JarFile(path)) {
                    jar.stream().map(entry -> entry.getName()).filter(PUBLIC_PACKAGES.asMatchPredicate())
                            .forEach(name -> open.add(name.replace(".class", "").replace('/', '.')));
                }
            }
        }
        for (String name : List.copyOf(open)) {
            for (Class<?> type = load(name); type != null; type = type.getEnclosingClass()) {
                if (!isVisible(type.getModifiers())) {
                    open.remove(name);
                }
            }
        }
        Set<String> seen = new HashSet<>();
        while (!open.isEmpty()) {
            Class<?> type = load(open.remove());
            if (seen.add(type.getName())) {
                if (isVisible(type.getModifiers())) {
                    System.out.println("type " + type.getName());
                }
                // The compiler needs these class files.
                for (Class<?> needed = type; needed != null; needed = needed.getEnclosingClass()) {
                    System.out.println("class " + needed.getName());
                }
                OWN_TYPE.matcher(signatures(type)).results().forEach(match -> open.add(match.group()));
            }
        }
    }

    /** The text has the supertypes too, so that the caller reaches the inherited members. */
    private static String signatures(Class<?> type) {
        return type.toGenericString() + " " + type.getGenericSuperclass() + Arrays.toString(type.getGenericInterfaces())
                + Stream.of(type.getDeclaredClasses()).filter(each -> isVisible(each.getModifiers())).toList()
                + Stream.<Member[]>of(type.getDeclaredFields(), type.getDeclaredConstructors(), type.getDeclaredMethods())
                        .flatMap(Stream::of)
                        .filter(member -> isVisible(member.getModifiers()))
                        .map(member -> member instanceof Field field ? field.toGenericString() : ((Executable) member).toGenericString())
                        .toList();
    }

    private static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, false, PublicNames.class.getClassLoader());
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    /** The command line adds only the commands that a call needs, and all of them for an empty name. */
    private static CommandLine allCommands() throws ReflectiveOperationException {
        Method forName = Class.forName("org.flotilladb.server.cli.Main").getDeclaredMethod("commandLine", String.class);
        forName.setAccessible(true);
        return (CommandLine) forName.invoke(null, "");
    }

    private static void printCommand(CommandLine command, String path) {
        System.out.println(path);
        command.getCommandSpec().optionsMap().keySet().forEach(option -> System.out.println(path + " " + option));
        command.getSubcommands().forEach((name, subcommand) -> printCommand(subcommand, path + " " + name));
    }

    /** INFORMATION_SCHEMA does not list these functions, so the parser is asked for each number of arguments. */
    private static void printFunction(Connection connection, String name) {
        for (int count = 0; count <= 4; count++) {
            String call = name + "(" + String.join(", ", Collections.nCopies(count, "?")) + ")";
            try {
                connection.prepareStatement("CALL " + call).close();
            } catch (SQLException e) {
                if (NO_SUCH_FUNCTION.contains(e.getErrorCode())) {
                    continue;
                }
            }
            System.out.println("function " + call);
        }
    }
}
