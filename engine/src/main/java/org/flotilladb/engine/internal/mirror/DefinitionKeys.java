package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.codec.TextOrderRecord;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.StandIns;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.SessionLocal;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.value.TypeInfo;

/** Finds the keys of definitions that have no object in the mirror. Safe for many threads. */
final class DefinitionKeys implements StandIns.Storage {
    private final CatalogMirror mirror;

    DefinitionKeys(CatalogMirror mirror) {
        this.mirror = mirror;
    }

    /** Reads only the number, because a newer release may have written the rest. Null: no table in the key space. */
    static TableParameter parameter(Definition table) {
        String text = table.tableParameter();
        try {
            return text == null ? null : TableParameter.parse(text);
        } catch (NumberFormatException e) {
            int digits = (int) text.chars().takeWhile(Character::isDigit).count();
            return digits == 0 ? null : TableParameter.parse(text.substring(0, digits));
        }
    }

    @Override
    public Table keysOf(Schema schema, String name, Definition table) {
        TableParameter parameter = parameter(table);
        if (parameter == null) {
            return null;
        }
        CreateTableData data = new CreateTableData();
        data.schema = schema;
        data.tableName = name;
        data.id = table.id();
        data.session = schema.getDatabase().getSystemSession();
        // With such a column, the table drops its LOBs too.
        data.columns.add(new Column("CONTENT", TypeInfo.TYPE_BLOB));
        data.tableEngineParams =
                new ArrayList<>(List.of(new TableParameter(parameter.table(), false, parameter.job()).text()));
        return new KeySpaceTable(data, mirror, parameter.table());
    }

    @Override
    public void indexDropped(SessionLocal session, Table table, int id) {
        if (table instanceof KeySpaceTable stored) {
            stored.indexFactory().indexDropped(mirror.state(session).transaction(session), id);
            mirror.state(session).wrote(session);
        }
    }

    /** Returns the common prefix of all keys of a table, or null. */
    byte[] prefix(Definition table) {
        TableParameter parameter = parameter(table);
        return parameter == null ? null : CatalogKeys.tablePrefix(mirror.databaseId(), parameter.table());
    }

    boolean hasEntries(Definition table, Definition index) {
        TableParameter parameter = parameter(table);
        return parameter != null
                && mirror.transactions().read(reader -> {
                    TextOrderRecord order = TextOrderRecord.of(reader.get(CatalogKeys.keyRules(mirror.databaseId())));
                    return LongStream.of(0, order == null ? 0 : order.generation())
                            .mapToObj(generation ->
                                    CatalogKeys.index(mirror.databaseId(), parameter.table(), index.id(), generation))
                            .anyMatch(prefix -> reader.scan(prefix, KeyBytes.after(prefix), false, 1)
                                    .next());
                });
    }
}
