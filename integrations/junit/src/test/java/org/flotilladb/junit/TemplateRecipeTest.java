package org.flotilladb.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.flotilladb.server.node.testing.DisposableDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TemplateRecipeTest {
    private static final String SCRIPT =
            "-- boats\nCREATE TABLE boat (name VARCHAR);\nINSERT INTO boat VALUES ('Möwe')";

    @TempDir
    Path folder;

    private String nameAfter(byte[] script) throws Exception {
        Path file = Files.write(folder.resolve("it's a script.sql"), script);
        TemplateRecipe recipe = new TemplateRecipe(List.of(), List.of("file:" + file), "");
        try (DisposableDatabase copy = recipe.finish(recipe.begin("")).copy(1)) {
            return TestRuns.value(new TestCluster(copy).dataSource(), "SELECT name FROM boat");
        }
    }

    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void scriptMeansTheSameHoweverItWasSaved(Charset charset, boolean hasMark) throws Exception {
        assertEquals("Möwe", nameAfter(((hasMark ? "\ufeff" : "") + SCRIPT.replace("\n", "\r\n")).getBytes(charset)));
    }

    @Test
    void longScriptWithoutAutocommitIsCommitted() throws Exception {
        String script = SCRIPT + ";\nSET AUTOCOMMIT OFF;\n" + "UPDATE boat SET name = name || ';';\n".repeat(3000)
                + "-- the end";
        assertEquals("Möwe" + ";".repeat(3000), nameAfter(script.getBytes(StandardCharsets.UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCHEMA=app", "SCHEMA=app;DATABASE_TO_LOWER=TRUE", "SCHEMA=PUBLIC"})
    void schemaOfTheSettingsExistsForTheScripts(String settings) throws Exception {
        TemplateRecipe recipe = new TemplateRecipe(List.of(), List.of("bank.sql"), settings);
        try (DisposableDatabase copy = recipe.finish(recipe.begin("")).copy(1)) {
            String table = settings.contains("app") ? "app.account" : "public.account";
            assertEquals("2", TestRuns.value(new TestCluster(copy).dataSource(), "SELECT COUNT(*) FROM " + table));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"org/flotilladb/junit", "org/junit/jupiter/api"})
    void directoryIsNoScript(String directory) {
        TemplateRecipe recipe = new TemplateRecipe(List.of(), List.of(directory), "");
        String message = assertThrows(ExtensionConfigurationException.class, () -> recipe.finish(recipe.begin("")))
                .getMessage();
        assertTrue(message.contains("is a directory"), message);
    }

    @Test
    void scriptInAnotherEncodingIsRefused() {
        String message = assertThrows(
                        ExtensionConfigurationException.class,
                        () -> nameAfter(SCRIPT.getBytes(StandardCharsets.ISO_8859_1)))
                .getMessage();
        assertTrue(message.contains("UTF-8"), message);
    }
}
