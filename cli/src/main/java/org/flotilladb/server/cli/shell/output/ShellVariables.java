package org.flotilladb.server.cli.shell.output;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.SqlNames;

/** The variables of {@code \set}. Used by one thread. */
public final class ShellVariables {
    private final Map<String, String> values = new TreeMap<>();

    public void set(String name, String value) {
        if (!name.matches("[\\p{L}_][\\p{L}\\d_]*")) {
            throw new CliException("'" + name + "' is no name for a variable; use letters, digits and _");
        }
        values.put(name, value);
    }

    public void remove(String name) {
        values.remove(name);
    }

    public Map<String, String> all() {
        return Collections.unmodifiableMap(values);
    }

    /**
     * Replaces {@code :name} by the value, {@code :'name'} by a literal and {@code :"name"} by a quoted name. A colon
     * before any other name stays, because SQL has colons of its own.
     */
    public String expand(String text) {
        if (values.isEmpty()) {
            return text;
        }
        List<SqlToken> tokens = SqlToken.code(text);
        StringBuilder expanded = new StringBuilder();
        int copied = 0;
        for (int i = 1; i < tokens.size(); i++) {
            SqlToken colon = tokens.get(i - 1);
            SqlToken name = tokens.get(i);
            String value = values.get(name.unquoted());
            boolean isCast = text.startsWith("::", colon.start() - 1);
            if (value != null && colon.is(":") && colon.end() == name.start() && !isCast) {
                expanded.append(text, copied, colon.start());
                expanded.append(
                        switch (name.kind()) {
                            case STRING -> "'" + value.replace("'", "''") + "'";
                            case QUOTED_NAME -> SqlNames.quoted(value);
                            default -> value;
                        });
                copied = name.end();
            }
        }
        return expanded.append(text, copied, text.length()).toString();
    }
}
