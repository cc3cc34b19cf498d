package org.flotilladb.engine.internal.h2;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.command.dml.SetTypes;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.function.BuiltinFunctions;
import org.h2.message.DbException;
import org.h2.schema.FunctionAlias;
import org.h2.schema.Schema;
import org.h2.schema.UserDefinedFunction;
import org.h2.util.StringUtils;

/**
 * LOWER and UPPER for processes whose default locale has rules of its own for the letter I. H2's functions follow that locale, and H2
 * computes them while it parses, so a correction of plans would come too late. These functions take their place in the parser, as aliases
 * that override them. In all other locales H2's functions are right and faster, and nothing is installed. Safe for many threads.
 */
public final class CaseFunctions {
    private static final Set<String> SPECIAL_LANGUAGES = Set.of("az", "lt", "tr");

    /** Negative, because H2 allocates the other ids to the objects of the catalog. */
    private static final int OBJECT_ID = -4;

    private CaseFunctions() {}

    public static String lower(String text) {
        return text == null ? null : text.toLowerCase(Locale.ROOT);
    }

    public static String upper(String text) {
        return text == null ? null : text.toUpperCase(Locale.ROOT);
    }

    /** Returns whether the present locale would change the results of a database. */
    public static boolean areMissingIn(Database database) {
        return SPECIAL_LANGUAGES.contains(Locale.getDefault().getLanguage()) && installedIn(database) == null;
    }

    /** Called before a database loads its definitions. */
    public static void install(Database database) {
        if (areMissingIn(database)) {
            Schemas schemas = new Schemas(database);
            database.getAllSchemasNoMeta().forEach(schema -> schemas.put(schema.getName(), schema));
            H2Fields.SCHEMAS.set(database, schemas);
            database.setAllowBuiltinAliasOverride(true);
        }
    }

    /** Returns BUILTIN_ALIAS_OVERRIDE as the user has set it. These functions need H2's own switch. */
    public static boolean allowsOverride(Database database) {
        Schemas schemas = installedIn(database);
        return schemas == null ? database.isAllowBuiltinAliasOverride() : schemas.allowsOverride;
    }

    public static void allowOverride(Database database, boolean isAllowed) {
        Schemas schemas = installedIn(database);
        if (schemas != null) {
            schemas.allowsOverride = isAllowed;
        }
        database.setAllowBuiltinAliasOverride(isAllowed || schemas != null);
    }

    /** Returns whether H2 must not run a SET statement, because it could switch these functions off. */
    static boolean wouldBeEndedBy(Prepared set) {
        return H2Fields.SETTING_TYPE.get(set).equals(SetTypes.BUILTIN_ALIAS_OVERRIDE)
                && installedIn(set.getSession().getDatabase()) != null;
    }

    /** Runs such a statement. */
    static long run(Prepared set) {
        SessionLocal session = set.getSession();
        session.getUser().checkAdmin();
        Expression value = (Expression) H2Fields.SETTING_VALUE.get(set);
        allowOverride(session.getDatabase(), value.optimize(session).getBooleanValue(session));
        return 0;
    }

    private static Schemas installedIn(Database database) {
        return H2Fields.SCHEMAS.get(database) instanceof Schemas schemas ? schemas : null;
    }

    /** Gives each schema of a database the functions, because the parser looks for them in the current one. */
    @SuppressWarnings("serial")
    private static final class Schemas extends ConcurrentHashMap<String, Schema> {
        private final Schema nameless;
        private final Map<String, FunctionAlias> functions;

        /** Stored definitions may have any name. */
        private volatile boolean allowsOverride = true;

        Schemas(Database database) {
            nameless = new Schema(database, OBJECT_ID, "", database.getSystemUser(), true) {
                /** Discards the dot that follows. Stored texts must call H2's function in other processes. */
                @Override
                public StringBuilder getSQL(StringBuilder builder, int sqlFlags) {
                    return new StringBuilder();
                }
            };
            FunctionAlias lower = alias("LOWER", "lower");
            FunctionAlias upper = alias("UPPER", "upper");
            functions = Map.of("LOWER", lower, "LCASE", lower, "UPPER", upper, "UCASE", upper);
            equip(nameless);
        }

        private FunctionAlias alias(String name, String method) {
            FunctionAlias alias = FunctionAlias.newInstance(
                    nameless, OBJECT_ID, name, CaseFunctions.class.getName() + "." + method, false);
            alias.setDeterministic(true);
            return alias;
        }

        private void equip(Schema schema) {
            if (!(H2Fields.SCHEMA_FUNCTIONS.get(schema) instanceof Functions)) {
                H2Fields.SCHEMA_FUNCTIONS.set(schema, new Functions(this, schema.getDatabase()));
            }
        }

        @Override
        public Schema put(String name, Schema schema) {
            equip(schema);
            return super.put(name, schema);
        }

        /** The parser now searches the schemas of the session for each function, which must not fail if one of them does not exist. */
        @Override
        public Schema get(Object name) {
            Schema schema = super.get(name);
            return schema == null && H2CallContext.searchesFunction() ? nameless : schema;
        }
    }

    /** The functions of a schema. Only a search finds those of this class, so no list of the catalog shows them. */
    @SuppressWarnings("serial")
    private static final class Functions extends ConcurrentHashMap<String, UserDefinedFunction> {
        private final Schemas schemas;
        private final Database database;

        Functions(Schemas schemas, Database database) {
            this.schemas = schemas;
            this.database = database;
        }

        private String key(Object name) {
            return database.getSettings().caseInsensitiveIdentifiers
                    ? StringUtils.toUpperEnglish((String) name)
                    : (String) name;
        }

        @Override
        public UserDefinedFunction get(Object name) {
            UserDefinedFunction own = super.get(key(name));
            FunctionAlias replacement = schemas.functions.get(StringUtils.toUpperEnglish((String) name));
            return own == null && replacement != null && H2CallContext.searchesFunction() ? replacement : own;
        }

        /** H2 leaves this check out while its switch is on. */
        @Override
        public UserDefinedFunction putIfAbsent(String name, UserDefinedFunction function) {
            if (!schemas.allowsOverride
                    && BuiltinFunctions.isBuiltinFunction(database, StringUtils.toUpperEnglish(name))) {
                throw DbException.get(ErrorCode.FUNCTION_ALIAS_ALREADY_EXISTS_1, name);
            }
            return super.putIfAbsent(key(name), function);
        }

        @Override
        public UserDefinedFunction put(String name, UserDefinedFunction function) {
            return super.put(key(name), function);
        }

        @Override
        public UserDefinedFunction remove(Object name) {
            return super.remove(key(name));
        }

        @Override
        public boolean containsKey(Object name) {
            return super.containsKey(key(name));
        }
    }
}
