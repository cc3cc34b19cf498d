package org.flotilladb.engine.internal;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;

/** Edits the stored catalog of a fixture, as another release would. Only processes that open the database later notice it. */
public final class StoredCatalog {
    private static final long DATABASE = 1;

    private final AutonomousTransactions transactions;

    public StoredCatalog(SqlFixture fixture) {
        this.transactions = new AutonomousTransactions(fixture.cluster.process());
    }

    /** Replaces a text in all definitions. */
    public void replace(String from, String to) {
        long changed = transactions.run(transaction -> {
            long count = 0;
            for (byte[] key : keys(CatalogKeys.catalogRows(DATABASE))) {
                CatalogRow row = new CatalogRow(transaction.get(key));
                if (row.sql().contains(from)) {
                    transaction.put(key, row.encodeWith(row.sql().replace(from, to)));
                    count++;
                }
            }
            return count;
        });
        assertNotEquals(0, changed, from);
    }

    /** Earlier releases have recorded no settings. */
    public void removeSettings() {
        transactions.run(transaction -> {
            transaction.delete(CatalogKeys.settings(DATABASE));
            return 0;
        });
    }

    public List<String> definitions() {
        return keys(CatalogKeys.catalogRows(DATABASE)).stream()
                .map(key -> new CatalogRow(transactions.read(reader -> reader.get(key))).sql())
                .toList();
    }

    /** Returns the number of a table in the schema PUBLIC, and whether it has a layout. */
    public TableParameter parameterOf(String table) {
        Pattern parameter = Pattern.compile("(?s)TABLE \"PUBLIC\"\\.\"" + table + "\".*\\sWITH\\s+\"([^\"]+)\"");
        return definitions().stream()
                .map(parameter::matcher)
                .filter(Matcher::find)
                .map(found -> TableParameter.parse(found.group(1)))
                .findFirst()
                .orElseThrow();
    }

    public int definitionCount() {
        return keys(CatalogKeys.catalogRows(DATABASE)).size();
    }

    /** Returns the number of rows and index entries of all tables. */
    public int tableKeyCount() {
        return keys(CatalogKeys.tables(DATABASE)).size();
    }

    private List<byte[]> keys(byte[] prefix) {
        return transactions.read(reader -> {
            List<byte[]> keys = new ArrayList<>();
            for (KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0); cursor.next(); ) {
                keys.add(cursor.key());
            }
            return keys;
        });
    }
}
