package org.flotilladb.junit;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import javax.sql.DataSource;
import org.flotilladb.base.DecodedText;
import org.flotilladb.server.node.testing.DisposableDatabase;
import org.flotilladb.server.node.testing.DisposableDatabase.Template;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.platform.commons.support.ReflectionSupport;

/** What a {@link FlotillaTest} says about the content of its databases. Classes with equal recipes share a template. */
record TemplateRecipe(List<Class<? extends DatabaseSetup>> setup, List<String> scripts, String settings) {
    private static final String FILE = "file:";

    static TemplateRecipe of(FlotillaTest test) {
        return new TemplateRecipe(List.of(test.setup()), List.of(test.scripts()), test.settings());
    }

    /** @param otherwise the URL whose settings apply if the recipe has none */
    DisposableDatabase begin(String otherwise) throws SQLException {
        return DisposableDatabase.empty(settings.isEmpty() ? otherwise : "jdbc:flotilla:mem:test;" + settings);
    }

    /** Runs the setup and the scripts, and closes the database. */
    Template finish(DisposableDatabase database) throws SQLException {
        String step = "";
        try {
            DataSource source = new TestCluster(database).dataSource();
            for (Class<? extends DatabaseSetup> type : setup) {
                step = "setup " + type.getName();
                if (type.isMemberClass() && !Modifier.isStatic(type.getModifiers())) {
                    throw new IllegalArgumentException("a nested class must be static.");
                }
                ReflectionSupport.newInstance(type).run(source);
            }
            for (String script : scripts) {
                step = "script " + script;
                run(script, source);
            }
        } catch (Exception | AssertionError e) {
            database.close();
            throw new ExtensionConfigurationException(
                    "The " + step + " of @FlotillaTest has failed: " + e.getMessage(), e);
        }
        return database.freeze();
    }

    private static void run(String script, DataSource source) throws SQLException, IOException {
        String text = decode(read(script));
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(text);
            // The script may have switched autocommit off.
            statement.execute("COMMIT");
        }
    }

    private static byte[] read(String script) throws IOException {
        if (script.startsWith(FILE)) {
            Path file = Path.of(script.substring(FILE.length())).toAbsolutePath();
            if (!Files.isRegularFile(file)) {
                throw new IOException("there is no file " + file + ".");
            }
            return Files.readAllBytes(file);
        }
        String name = script.replaceFirst("^(classpath:)?/?", "");
        URL resource = Thread.currentThread().getContextClassLoader().getResource(name);
        if (resource == null) {
            throw new IOException(
                    "it is not on the class path. Put it into src/test/resources, or write file: before its path.");
        }
        boolean isDirectory = resource.openConnection() instanceof JarURLConnection jar
                ? jar.getJarEntry().isDirectory()
                : resource.getProtocol().equals("file") && Files.isDirectory(Path.of(URI.create(resource.toString())));
        if (isDirectory) {
            throw new IOException("it is a directory. Name its files, or run a tool for migrations in a setup.");
        }
        try (InputStream in = resource.openStream()) {
            return in.readAllBytes();
        }
    }

    private static String decode(byte[] bytes) throws IOException {
        try {
            return DecodedText.of(new ByteArrayInputStream(bytes), null).readAllAsString();
        } catch (DecodedText.UndecodableException e) {
            throw new IOException("it is in another encoding. Save it as UTF-8.", e);
        }
    }
}
