package org.flotilladb.engine.internal;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.h2.CopiedDefinitions;
import org.flotilladb.engine.internal.h2.CreateTableRights;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.ShownColumns;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.CatalogTable;
import org.flotilladb.engine.internal.table.KeptRows;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.TemporaryTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.TableEngine;
import org.h2.command.ddl.CreateTableData;
import org.h2.message.DbException;
import org.h2.table.Table;

/**
 * Creates the tables of a mirror. H2 calls it for each table. H2 stores the rows of temporary tables. The rows of all others are
 * in the key space. H2 finds this class by its name, which must not change. Stateless.
 */
public final class FlotillaTableEngine implements TableEngine {
    private static final int CATALOG_ID = 0;

    @Override
    public Table createTable(CreateTableData data) {
        CreateTableRights.restore();
        CopiedDefinitions.createsTable();
        if (!data.temporary || data.globalTemporary) {
            data.session.getUser().checkSchemaOwner(data.schema);
        }
        if (H2CallContext.createsMaterializedView()) {
            // H2 does not find the rows again when a mirror is opened.
            throw DbException.getUnsupportedException(
                    "MATERIALIZED VIEW; create a view, or a table that the application fills");
        }
        CatalogMirror mirror = CatalogMirror.of(data.session);
        if (data.temporary) {
            if (data.globalTemporary) {
                mirror.temporaries().tableCreated();
            }
            return TemporaryTable.create(data, mirror, mirror.temporaries());
        }
        ShownColumns.installFor(data.session, data.columns);
        if (data.id == CATALOG_ID) {
            return new CatalogTable(data, mirror, AdminSchema::addTo);
        }
        data.tableEngineParams =
                data.tableEngineParams == null ? new ArrayList<>() : new ArrayList<>(data.tableEngineParams);
        if (data.tableEngineParams.isEmpty()) {
            List<String> ofTwin = KeptRows.parameters(data, mirror);
            data.tableEngineParams.addAll(
                    ofTwin != null
                            ? ofTwin
                            : RowLayout.PLAIN.parameters(
                                    mirror.state(data.session).tableNumbers().next()));
        }
        long physicalId = number(data.tableEngineParams.get(0));
        boolean isMadeAgain = mirror.state(data.session).tableNumbers().tableMade(physicalId);
        KeySpaceTable table = new KeySpaceTable(data, mirror, physicalId);
        if (isMadeAgain && table.isDropped(data.session)) {
            // Its rows would be readable at first, and vanish with the range.
            throw DbException.getInternalError("table " + physicalId + " is created in a dropped key range");
        }
        if (!table.getDatabase().isStarting()) {
            DefinitionModes.translateGeneratedColumns(data.session, table);
        }
        return table;
    }

    private static long number(String parameter) {
        try {
            return TableParameter.parse(parameter).table();
        } catch (NumberFormatException e) {
            throw SqlErrorConverter.convert(new KeySpaceException(
                    FailureKind.REFUSED,
                    "The table has the parameter \"" + parameter + "\", which needs a newer release of Flotilla."));
        }
    }
}
