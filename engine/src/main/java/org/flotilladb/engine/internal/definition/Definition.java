package org.flotilladb.engine.internal.definition;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.h2.engine.DbObject;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * One row of the catalog: the statement that creates an object. H2 cannot parse a statement whose dependencies are missing, so
 * this class reads the tokens. H2 writes each name in quotes, and each object of a schema with the schema. Immutable.
 */
public final class Definition {
    /** @param schema null for schemas, users, roles and columns */
    public record Name(@Nullable String schema, String name) {
        /** Equal for all names that some setting of the database takes for the same. */
        Name folded() {
            return new Name(
                    schema == null ? null : StringUtils.toUpperEnglish(schema), StringUtils.toUpperEnglish(name));
        }

        String sql() {
            return (schema == null ? "" : StringUtils.quoteIdentifier(schema) + ".")
                    + StringUtils.quoteIdentifier(name);
        }

        @Override
        public String toString() {
            return schema == null ? name : schema + "." + name;
        }
    }

    /**
     * @param word a keyword or symbol; for names in quotes, the last of the parts that dots connect
     * @param name the first two of these parts, from {@code start} to {@code end}; null for keywords and symbols
     * @param depth the number of open parentheses
     */
    private record Token(String word, @Nullable Name name, int start, int end, int depth) {
        boolean is(String keywordOrSymbol) {
            return name == null && word.equals(keywordOrSymbol);
        }
    }

    private static final List<String> KINDS = List.of(
            "table",
            "index",
            "user",
            "sequence",
            "trigger",
            "constraint",
            "setting",
            "role",
            "grant",
            "alias",
            "schema",
            "constant",
            "domain",
            "comment",
            "aggregate",
            "synonym");

    private final int id;
    private final int type;
    private final String sql;
    private final @Nullable Name name;
    private final @Nullable Name owner;
    /** The keywords outside parentheses. */
    private final List<String> keywords;

    private final List<Name> references;

    private volatile @Nullable Set<Name> mentions;

    /** @param type a constant of {@link DbObject} */
    public Definition(int id, int type, String sql) {
        this.id = id;
        this.type = type;
        this.sql = sql;
        List<Name> names = new ArrayList<>();
        List<String> words = new ArrayList<>();
        List<Token> tokens = tokens();
        for (Token token : tokens) {
            if (token.name != null) {
                names.add(token.name);
            } else if (token.depth == 0) {
                words.add(StringUtils.cache(token.word));
            }
        }
        keywords = List.copyOf(words);
        Name first = names.isEmpty() ? null : names.get(0);
        Name second = names.size() < 2 ? null : names.get(1);
        name = switch (type) {
            case DbObject.SETTING, DbObject.RIGHT, DbObject.COMMENT -> null;
            case DbObject.CONSTRAINT -> second;
            default -> first;
        };
        owner = switch (type) {
            case DbObject.INDEX, DbObject.TRIGGER -> second;
            case DbObject.CONSTRAINT -> first;
            default -> null;
        };
        references = references(tokens, isInSchema());
    }

    /** In an object of a schema, a name without a schema is a column or an alias, unless it calls an aggregate. */
    private static List<Name> references(List<Token> tokens, boolean isInSchema) {
        Set<Name> found = new LinkedHashSet<>();
        for (int i = 0; i < tokens.size(); i++) {
            Name name = tokens.get(i).name;
            if (name != null && name.schema != null) {
                found.add(name.folded());
                found.add(new Name(null, name.schema).folded());
            } else if (name != null
                    && (!isInSchema
                            || (i + 1 < tokens.size() && tokens.get(i + 1).is("(")))) {
                found.add(name.folded());
            }
        }
        return List.copyOf(found);
    }

    /** Decodes the value of a row. Returns null if there is none. */
    public static @Nullable Definition stored(int id, byte @Nullable [] value) {
        CatalogRow row = value == null ? null : new CatalogRow(value);
        return row == null ? null : new Definition(id, row.type(), row.sql());
    }

    public int id() {
        return id;
    }

    public int type() {
        return type;
    }

    public String sql() {
        return sql;
    }

    /** Null for settings, grants and comments. */
    public @Nullable Name name() {
        return name;
    }

    /** Returns the table or domain of an index, constraint or trigger. */
    public @Nullable Name owner() {
        return owner;
    }

    /** Returns the type of the object that {@link #owner} names. */
    public int ownerType() {
        return has("DOMAIN") ? DbObject.DOMAIN : DbObject.TABLE_OR_VIEW;
    }

    public boolean isInSchema() {
        return name != null && name.schema != null;
    }

    /** Whether an object has the type and the name of this definition. */
    public boolean isNameOf(DbObject object) {
        return object.getType() == type && (name == null || name.name.equals(object.getName()));
    }

    /** Whether this is a table with rows, or one of its indexes, constraints and triggers. */
    public boolean belongsToTable() {
        return isTable() || (owner != null && ownerType() == DbObject.TABLE_OR_VIEW);
    }

    /** Whether this is the sequence of an identity column. */
    public boolean isIdentity() {
        return type == DbObject.SEQUENCE && has("BELONGS_TO_TABLE");
    }

    public boolean has(String keyword) {
        return keywords.contains(keyword);
    }

    /** H2 creates such an object without its dependencies, and each use reports what is missing. */
    boolean isForced() {
        return keywords.indexOf("FORCE") == 1;
    }

    /** Whether this is a table with rows of its own, and no view or link. */
    boolean isTable() {
        return type == DbObject.TABLE_OR_VIEW && !isForced();
    }

    /** Whether this is a view or a linked table. */
    public boolean isView() {
        return type == DbObject.TABLE_OR_VIEW && isForced();
    }

    /** Whether the text has a subquery, a derived table or a WITH query. */
    boolean hasInnerQuery() {
        return tokens().stream().anyMatch(token -> token.depth > 0 && token.is("SELECT"));
    }

    /** Whether this is an index, a primary key or a unique constraint. */
    boolean isKey() {
        return type == DbObject.INDEX || (type == DbObject.CONSTRAINT && (has("PRIMARY") || has("UNIQUE")));
    }

    /** Returns those of the {@link #mentions} that may be other objects. */
    List<Name> references() {
        return references;
    }

    /** Returns all names and their schemas, {@linkplain Name#folded folded}. Some are columns or aliases in queries. */
    Set<Name> mentions() {
        Set<Name> known = mentions;
        if (known == null) {
            known = new LinkedHashSet<>();
            for (Token token : tokens()) {
                if (token.name != null) {
                    known.add(token.name.folded());
                    known.add(new Name(null, token.word).folded());
                    if (token.name.schema != null) {
                        known.add(new Name(null, token.name.schema).folded());
                    }
                }
            }
            mentions = known;
        }
        return known;
    }

    public boolean mentions(@Nullable Name other) {
        return other != null && mentions().contains(other.folded());
    }

    /** Returns the name that follows a keyword outside parentheses, such as REFERENCES. */
    @Nullable
    public Name nameAfter(String keyword) {
        List<Token> tokens = tokens();
        for (int i = 1; i < tokens.size(); i++) {
            if (tokens.get(i - 1).is(keyword) && tokens.get(i).depth == 0) {
                return tokens.get(i).name;
            }
        }
        return null;
    }

    /** Returns the names of the columns of a table. */
    public List<String> columns() {
        List<String> columns = new ArrayList<>();
        List<Token> tokens = isTable() ? tokens() : List.of();
        int brackets = 0;
        for (int i = 1; i < tokens.size(); i++) {
            Token before = tokens.get(i - 1);
            Token token = tokens.get(i);
            brackets += before.is("[") ? 1 : before.is("]") ? -1 : 0;
            if (token.name != null && token.depth == 1 && brackets == 0 && (before.is("(") || before.is(","))) {
                columns.add(token.word);
            }
        }
        return columns;
    }

    /** Returns the Java class that a trigger, alias or aggregate names, or null. H2 writes it last, as the only text. */
    @Nullable
    String className() {
        boolean runsJava = type == DbObject.TRIGGER || type == DbObject.FUNCTION_ALIAS || type == DbObject.AGGREGATE;
        if (!runsJava || has("AS") || !sql.endsWith("'")) {
            return null;
        }
        String text = sql.substring(sql.lastIndexOf('\'', sql.length() - 2) + 1, sql.length() - 1);
        text = has("&") ? StringUtils.decodeUnicodeStringSQL(text, '\\') : text;
        // An alias continues with its method, and perhaps the types of the parameters.
        int method = text.lastIndexOf('.', text.contains("(") ? text.indexOf('(') : text.length());
        return type == DbObject.FUNCTION_ALIAS && method > 0 ? text.substring(0, method) : text;
    }

    /** Returns the parameter of a table's engine, or null. */
    public @Nullable String tableParameter() {
        Name parameter = isTable() ? nameAfter("WITH") : null;
        return parameter == null ? null : parameter.name;
    }

    /** Returns all parameters of a table's engine. */
    public List<String> tableParameters() {
        List<String> parameters = new ArrayList<>();
        List<Token> tokens = isTable() ? tokens() : List.of();
        for (int i = 1; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (token.depth == 0 && token.name != null && tokens.get(i - 1).is(parameters.isEmpty() ? "WITH" : ",")) {
                parameters.add(token.word);
            }
        }
        return parameters;
    }

    /** Returns this definition with another name in each place of {@code from}. */
    public Definition renamed(Name from, Name to) {
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (Token token : tokens()) {
            if (from.equals(token.name)) {
                text.append(sql, copied, token.start).append(to.sql());
                copied = token.end;
            }
        }
        return new Definition(id, type, text.append(sql, copied, sql.length()).toString());
    }

    private List<Token> tokens() {
        List<SqlToken> all = SqlToken.code(sql);
        List<Token> tokens = new ArrayList<>();
        int depth = 0;
        for (int i = 0; i < all.size(); i++) {
            SqlToken first = all.get(i);
            if (first.kind() == SqlToken.Kind.QUOTED_NAME) {
                String part = name(first);
                Token token = new Token(part, new Name(null, part), first.start(), first.end(), depth);
                for (int parts = 2;
                        SqlToken.at(all, i + 1).is(".")
                                && SqlToken.at(all, i + 2).kind() == SqlToken.Kind.QUOTED_NAME;
                        parts++) {
                    i += 2;
                    String last = name(all.get(i));
                    token = parts == 2
                            ? new Token(
                                    last,
                                    new Name(part, last),
                                    token.start,
                                    all.get(i).end(),
                                    depth)
                            : new Token(last, token.name, token.start, token.end, depth);
                }
                tokens.add(token);
            } else if (first.kind() != SqlToken.Kind.STRING) {
                depth += first.is("(") ? 1 : first.is(")") ? -1 : 0;
                tokens.add(new Token(first.text(), null, first.start(), first.end(), depth));
            }
        }
        return tokens;
    }

    public static String name(SqlToken token) {
        return token.hasEscapes() ? StringUtils.decodeUnicodeStringSQL(token.unquoted(), '\\') : token.unquoted();
    }

    /** Names the object in messages. */
    @Override
    public String toString() {
        String kind = type >= 0 && type < KINDS.size() ? KINDS.get(type) : "object";
        return kind + " " + (name == null ? sql : name) + (owner == null ? "" : " of " + owner);
    }

    /** Compares two texts that H2 has written, without the selectivities. Each process sets these from its statistics. */
    public static boolean areSame(String one, String other) {
        SqlToken ofOne = afterSelectivity(one, 0);
        SqlToken ofOther = afterSelectivity(other, 0);
        while (!ofOne.text().isEmpty() && ofOne.text().equals(ofOther.text())) {
            ofOne = afterSelectivity(one, ofOne.end());
            ofOther = afterSelectivity(other, ofOther.end());
        }
        return ofOne.text().equals(ofOther.text());
    }

    /** H2 quotes all names, so the word is a keyword. */
    private static SqlToken afterSelectivity(String sql, int position) {
        SqlToken token = SqlToken.code(sql, position);
        return token.is("SELECTIVITY")
                ? SqlToken.code(sql, SqlToken.code(sql, token.end()).end())
                : token;
    }
}
