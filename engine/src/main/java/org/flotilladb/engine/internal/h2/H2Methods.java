package org.flotilladb.engine.internal.h2;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.h2.message.DbException;

/** The private methods of H2 that the engine calls, like {@link H2Fields}. Each name is unique in its class. Safe for many threads. */
enum H2Methods {
    RECOMPILE("recompileIfRequired", "command.CommandContainer"),
    INDEX_SORTS("getIndexSorts", "command.query.Select"),
    META_TABLES("fillMap", "schema.InformationSchema"),
    OBJECTS_OF_TYPE("getMap", "engine.Database"),
    SET_COLUMNS("setColumns", "table.Table"),
    REGEXP_FLAGS("makeRegexpFlags", "expression.function.RegexpFunction"),
    ADD_TO_AGGREGATE("add", "expression.aggregate.AggregateData"),
    OPEN_SCRIPT("openInput", "command.dml.ScriptBase"),
    CLOSE_SCRIPT("closeIO", "command.dml.ScriptBase");

    private final String name;
    private final String owner;

    /** Null before the first call. Most processes need only a few. */
    @SuppressWarnings("ImmutableEnumChecker")
    private volatile Method method;

    H2Methods(String name, String owner) {
        this.name = name;
        this.owner = owner;
    }

    Method resolve() {
        if (method == null) {
            Method found = Arrays.stream(H2Fields.load(owner).getDeclaredMethods())
                    .filter(each -> each.getName().equals(name))
                    .findAny()
                    .orElseThrow(() -> H2Fields.otherVersion(new NoSuchMethodException(owner + "." + name)));
            found.setAccessible(true);
            method = found;
        }
        return method;
    }

    Object call(Object receiver, Object... arguments) {
        try {
            return resolve().invoke(receiver, arguments);
        } catch (InvocationTargetException e) {
            throw DbException.convert(e.getCause());
        } catch (IllegalAccessException e) {
            throw H2Fields.otherVersion(e);
        }
    }
}
