package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceFilesTest {
    /** A slash separates jars, and a blank separates lines. */
    @ParameterizedTest
    @CsvSource({
        "org.flotilladb.Type/com.library.Type, false, false",
        "com.library.Type org.flotilladb.Type, false, false",
        "#licence  org.flotilladb.Type#ours, true, false",
        "com.library.Type, false, true",
        "'', false, false"
    })
    void unmergedFileIsFound(String jars, boolean hidesLibrary, boolean hidesFlotilla, @TempDir Path folder)
            throws IOException {
        String[] files = jars.split("/", -1);
        URL[] classPath = new URL[files.length];
        for (int i = 0; i < files.length; i++) {
            Path services = Files.createDirectories(folder.resolve(i + "/META-INF/services"));
            Files.writeString(services.resolve("com.library.Service"), files[i].replace(" ", "\r\n"));
            classPath[i] = folder.resolve("" + i).toUri().toURL();
        }
        try (URLClassLoader loader = new URLClassLoader(classPath, null)) {
            assertEquals(
                    hidesLibrary,
                    ServiceFiles.hidesLibrary("com.library.Service", loader).isPresent());
            assertEquals(
                    hidesFlotilla,
                    ServiceFiles.hidesFlotilla("com.library.Service", loader).isPresent());
        }
    }
}
