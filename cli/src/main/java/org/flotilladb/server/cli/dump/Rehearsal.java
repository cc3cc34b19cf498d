package org.flotilladb.server.cli.dump;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Properties;
import java.util.Set;
import org.flotilladb.server.cli.common.SqlNames;

/**
 * Creates the tables and keys of a dump in a private H2 database in memory, without rows. H2 is faster, and decides which definitions Flotilla accepts, unless an index has an expression or a condition. So this
 * shows the losses of a load before it changes its database. Stateless.
 */
final class Rehearsal {
    private Rehearsal() {}

    /** Returns a report with all losses, also those that the first reading has found. */
    static LoadReport run(DumpSchema schema) throws SQLException {
        LoadReport report = schema.report.withSameLosses();
        boolean needsFlotilla =
                schema.target.connection().getMetaData().getURL().startsWith("jdbc:flotilla:")
                        && schema.tables.values().stream()
                                .flatMap(table -> table.keys.stream())
                                .anyMatch(key -> key.columns().isEmpty());
        try (Connection connection = DriverManager.getConnection(
                needsFlotilla ? "jdbc:flotilla:mem:" : "jdbc:h2:mem:", syntaxSettings(schema.target))) {
            TargetDatabase scratch = new TargetDatabase(connection);
            copyExistingObjects(schema, scratch);
            SchemaWriter writer = new SchemaWriter(schema, scratch, report);
            writer.beforeRows();
            writer.createForeignKeys();
        }
        return report;
    }

    /** The translation leaves names without quotes where these settings permit it. */
    private static Properties syntaxSettings(TargetDatabase target) {
        String sql = "SELECT SETTING_NAME, SETTING_VALUE FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME IN"
                + " ('MODE', 'NON_KEYWORDS', 'DATABASE_TO_LOWER', 'DATABASE_TO_UPPER', 'CASE_INSENSITIVE_IDENTIFIERS')";
        Properties settings = new Properties();
        target.query(sql, 1).forEach(row -> settings.setProperty(row[0], row[1]));
        return settings;
    }

    /** Copies the sequences, and the tables that the dump fills or refers to. */
    private static void copyExistingObjects(DumpSchema schema, TargetDatabase scratch) {
        Set<ObjectName> used = new HashSet<>(schema.tables.keySet());
        schema.tables.values().forEach(table -> table.foreignKeys.forEach(key -> used.add(key.parent())));
        schema.existing.forEach((name, kind) -> {
            boolean isTable = kind.equals("TABLE") && used.contains(name);
            if ((isTable || kind.equals("SEQUENCE")) && !schema.dropLines.containsKey(name)) {
                scratch.require("CREATE SCHEMA IF NOT EXISTS " + SqlNames.quoted(name.schema()), 1);
                scratch.require(isTable ? schema.target.outline(name, 1) : "CREATE SEQUENCE " + name.sql(), 1);
            }
        });
    }
}
