package org.flotilladb.driver;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Finds a fat jar that has not merged the files in META-INF/services. Flotilla adds to the services of some libraries, in files with the
 * same names as theirs, and Shade and Shadow keep only one of the two by default. Safe for use by many threads.
 */
public final class ServiceFiles {
    private static final String FOLDER = "META-INF/services/";
    private static final String OWN_CLASSES = "org.flotilladb.";
    private static final String FLYWAY = "org.flywaydb.core.extensibility.Plugin";
    private static final List<String> SHARED = List.of(FLYWAY, "liquibase.lockservice.LockService");
    private static final String ADVICE =
            " Merge the files in META-INF/services when you build the jar: with ServicesResourceTransformer"
                    + " in Maven's Shade plugin, or with mergeServiceFiles() and DuplicatesStrategy.INCLUDE in Gradle's Shadow plugin.";
    private static volatile boolean isChecked;

    private ServiceFiles() {}

    /** Returns a message if Flotilla's file has taken the place of the library's own. */
    public static Optional<String> hidesLibrary(Class<?> service) {
        return hidesLibrary(service.getName(), service.getClassLoader());
    }

    static Optional<String> hidesLibrary(String service, ClassLoader loader) {
        List<String> providers = providers(service, loader);
        return !providers.isEmpty() && providers.stream().allMatch(name -> name.startsWith(OWN_CLASSES))
                ? Optional.of("Flotilla's file " + FOLDER + service + " has replaced that of the library." + ADVICE)
                : Optional.empty();
    }

    /** Returns a message if the library's file has taken the place of Flotilla's. */
    static Optional<String> hidesFlotilla(String service, ClassLoader loader) {
        List<String> providers = providers(service, loader);
        return !providers.isEmpty() && providers.stream().noneMatch(name -> name.startsWith(OWN_CLASSES))
                ? Optional.of("The file " + FOLDER + service
                        + " lacks Flotilla's line. So that library does not know jdbc:flotilla: URLs,"
                        + " and instances that migrate at the same time may collide." + ADVICE)
                : Optional.empty();
    }

    /**
     * Called for each connection. Since version 12, Flyway fails without its plug-ins before it calls ours, so this is the only place for an
     * error. A library that lacks only Flotilla's line works with a DataSource, and gets a warning.
     */
    static void check() throws SQLException {
        ClassLoader loader = ServiceFiles.class.getClassLoader();
        if (loader == null || isChecked) {
            return;
        }
        Optional<String> problem = loader.getResource(FLYWAY.replace('.', '/') + ".class") == null
                ? Optional.empty()
                : hidesLibrary(FLYWAY, loader);
        if (problem.isPresent()) {
            throw new SQLException(problem.get(), "08001", 90067);
        }
        isChecked = true;
        SHARED.forEach(
                service -> hidesFlotilla(service, loader).ifPresent(LoggerFactory.getLogger(ServiceFiles.class)::warn));
    }

    private static List<String> providers(String service, ClassLoader loader) {
        List<String> names = new ArrayList<>();
        try {
            for (URL file : Collections.list(loader.getResources(FOLDER + service))) {
                try (BufferedReader in =
                        new BufferedReader(new InputStreamReader(file.openStream(), StandardCharsets.UTF_8))) {
                    in.lines()
                            .map(line -> line.replaceFirst("#.*", "").strip())
                            .filter(line -> !line.isEmpty())
                            .forEach(names::add);
                }
            }
        } catch (IOException e) {
            // The library reports a file that it cannot read.
            return List.of();
        }
        return names;
    }
}
