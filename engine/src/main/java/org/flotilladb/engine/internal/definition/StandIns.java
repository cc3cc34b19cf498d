package org.flotilladb.engine.internal.definition;

import java.util.HashMap;
import java.util.Map;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.h2.constraint.ConstraintDomain;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ValueExpression;
import org.h2.schema.Domain;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;
import org.h2.table.Table;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * Gives each definition that does not load an object of H2 with its name and id. So the name stays taken, each use says what is
 * missing, and H2's DROP statements remove the definition. Used by the thread that opens the mirror.
 */
public final class StandIns {
    /** The keys behind the definitions. */
    public interface Storage {
        /** Returns a table that can lock and drop the keys of this definition, or null if it has none. */
        @Nullable
        Table keysOf(Schema schema, String name, Definition table);

        /** Called when the definition of an index is dropped without its entries. */
        void indexDropped(SessionLocal session, Table table, int id);
    }

    private final Database database;
    private final Storage storage;
    /** The stand-ins for tables by the names of their definitions, which may differ from their own. */
    private final Map<Name, Table> tables = new HashMap<>();

    public StandIns(Database database, Storage storage) {
        this.database = database;
        this.storage = storage;
    }

    /** Adds the object for one definition. Tables and domains must come before their constraints. */
    public UnloadedDefinition add(Definition definition, String reason) {
        Name name = definition.name();
        Schema schema = schemaOf(name);
        Name owner = definition.owner();
        Table table = definition.ownerType() == DbObject.TABLE_OR_VIEW ? findTable(owner) : null;
        if (name != null && table != null) {
            return addToTable(table, name.name(), definition, reason);
        }
        if (name != null && schema != null) {
            Schema ownerSchema = schemaOf(owner);
            Domain domain = owner == null || ownerSchema == null ? null : ownerSchema.findDomain(owner.name());
            if (domain != null && definition.ownerType() == DbObject.DOMAIN) {
                String free = freeConstraintName(domain.getSchema(), name.name(), definition);
                return addToDomain(
                        domain,
                        definition.id(),
                        free,
                        new UnloadedDefinition(definition, reason, dropConstraint("DOMAIN", domain, free)));
            } else if (definition.type() == DbObject.DOMAIN && schema.findDomain(name.name()) == null) {
                return addDomain(schema, name, definition, reason);
            } else if (definition.type() == DbObject.TABLE_OR_VIEW && findTable(name) == null) {
                return addTable(schema, name.name(), definition, reason);
            }
        }
        // H2's classes for the other kinds are final, or the name is not available.
        return addTable(
                schema == null ? database.getMainSchema() : schema,
                database.sysIdentifier("UNLOADED") + "_" + definition.id(),
                definition,
                reason);
    }

    private UnloadedDefinition addTable(Schema schema, String name, Definition definition, String reason) {
        UnloadedDefinition unloaded =
                new UnloadedDefinition(definition, reason, "DROP TABLE " + new Name(schema.getName(), name).sql());
        Table table = new UnloadedTable(schema, name, unloaded, storage.keysOf(schema, name, definition));
        schema.add(table);
        if (definition.isTable()) {
            tables.put(definition.name(), table);
        }
        for (Sequence sequence : schema.getAllSequences()) {
            if (definition.isTable()
                    && sequence.getBelongsToTable()
                    && definition.mentions(new Name(schema.getName(), sequence.getName()))) {
                table.addSequence(sequence);
            }
        }
        return unloaded;
    }

    private UnloadedDefinition addToTable(Table table, String name, Definition definition, String reason) {
        Schema schema = table.getSchema();
        boolean isIndex = definition.type() == DbObject.INDEX;
        if (isIndex) {
            schema.reserveUniqueName(name);
        }
        if (isIndex && table instanceof UnloadedTable standIn) {
            standIn.attach(definition.id());
            return new UnloadedDefinition(definition, reason, standIn.unloaded().dropSql());
        }
        String free = freeConstraintName(schema, name, definition);
        UnloadedDefinition unloaded = new UnloadedDefinition(definition, reason, dropConstraint("TABLE", table, free));
        Table referenced = findTable(definition.nameAfter("REFERENCES"));
        Table parent = referenced == null ? table : referenced;
        UnloadedConstraint constraint = new UnloadedConstraint(free, table, parent, unloaded, session -> {
            if (isIndex) {
                storage.indexDropped(session, table, definition.id());
            }
        });
        schema.add(constraint);
        table.addConstraint(constraint);
        parent.addConstraint(constraint);
        return unloaded;
    }

    private UnloadedDefinition addDomain(Schema schema, Name name, Definition definition, String reason) {
        Domain domain = new Domain(schema, definition.id(), name.name());
        domain.setDataType(TypeInfo.TYPE_VARCHAR);
        schema.add(domain);
        return addToDomain(
                domain,
                0,
                "UNLOADED_" + definition.id(),
                new UnloadedDefinition(definition, reason, "DROP DOMAIN " + name.sql()));
    }

    private UnloadedDefinition addToDomain(Domain domain, int id, String name, UnloadedDefinition unloaded) {
        ConstraintDomain constraint = new ConstraintDomain(domain.getSchema(), id, name, domain) {
            @Override
            public void check(SessionLocal session, Value value) {
                throw unloaded.error();
            }

            @Override
            public Expression getCheckConstraint(SessionLocal session, String columnName) {
                throw unloaded.error();
            }

            @Override
            public String getCreateSQL() {
                return unloaded.definition().sql();
            }

            /** Called by SCRIPT. */
            @Override
            public String getCreateSQLWithoutIndexes() {
                throw unloaded.error();
            }
        };
        constraint.setExpression(database.getSystemSession(), ValueExpression.FALSE);
        domain.getSchema().add(constraint);
        domain.addConstraint(constraint);
        return unloaded;
    }

    private static String dropConstraint(String kind, DbObject owner, String name) {
        return "ALTER " + kind + " " + owner.getSQL(DbObject.DEFAULT_SQL_FLAGS) + " DROP CONSTRAINT "
                + new Name(null, name).sql();
    }

    private String freeConstraintName(Schema schema, String name, Definition definition) {
        return schema.findConstraint(database.getSystemSession(), name) == null ? name : name + "_" + definition.id();
    }

    private @Nullable Schema schemaOf(@Nullable Name name) {
        return name == null ? null : database.findSchema(name.schema());
    }

    private @Nullable Table findTable(@Nullable Name name) {
        Schema schema = schemaOf(name);
        return tables.containsKey(name) || name == null || schema == null
                ? tables.get(name)
                : schema.findTableOrView(null, name.name());
    }
}
