package org.flotilladb.server.cli.shell.terminal;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.shell.CatalogObject;
import org.flotilladb.server.cli.shell.CatalogReader;
import org.flotilladb.server.cli.shell.output.ScreenText;
import org.flotilladb.server.cli.shell.output.SqlWords;
import org.jline.reader.Candidate;

/** The words that may stand at one place of a statement, by the tokens around it. Used once, by one thread. */
final class SqlCandidates {
    private static final Set<String> BEFORE_TABLE =
            SqlWords.words("FROM JOIN INTO UPDATE TABLE VIEW SEQUENCE REFERENCES USING");
    private static final Set<String> CLAUSES =
            SqlWords.words("SELECT FROM WHERE GROUP HAVING ORDER SET VALUES INDEX GRANT REVOKE");
    private static final Set<String> BEFORE_OPERAND = SqlWords.words(
            "SELECT DISTINCT WHERE AND OR NOT ON BY HAVING QUALIFY SET CASE WHEN THEN ELSE BETWEEN LIKE CALL COLUMN");
    private static final Set<String> BEFORE_STATEMENT = SqlWords.words("EXPLAIN ANALYZE");

    private static final String OBJECT_TYPES = "TABLE INDEX VIEW SEQUENCE SCHEMA USER ROLE TRIGGER DOMAIN ALIAS";
    /** The keywords after the start of a statement, in which _ is a name. */
    private static final Map<String, String> AFTER_START = Map.of(
            "CREATE", OBJECT_TYPES + " UNIQUE OR LOCAL GLOBAL",
            "ALTER", "TABLE INDEX VIEW SEQUENCE SCHEMA USER DOMAIN",
            "DROP", OBJECT_TYPES,
            "ALTER TABLE _", "ADD ALTER DROP RENAME SET",
            "INSERT", "INTO",
            "MERGE", "INTO",
            "DELETE", "FROM",
            "TRUNCATE", "TABLE",
            "UPDATE _", "SET",
            "SHOW", "TABLES COLUMNS SCHEMAS");
    /** The keywords after a keyword, at any place. */
    private static final Map<String, String> AFTER_KEYWORD = Map.of(
            "ORDER", "BY",
            "GROUP", "BY",
            "PARTITION", "BY",
            "INNER", "JOIN",
            "CROSS", "JOIN",
            "LEFT", "JOIN OUTER",
            "RIGHT", "JOIN OUTER",
            "OUTER", "JOIN",
            "PRIMARY", "KEY",
            "FOREIGN", "KEY");

    private final CatalogReader catalog;
    private final String word;
    private final List<CatalogObject> objects;
    private final Map<String, Candidate> found = new TreeMap<>();
    private boolean isLowerCase;

    /** @param word the part that the user has typed */
    SqlCandidates(CatalogReader catalog, String word) throws SQLException {
        this.catalog = catalog;
        this.word = word;
        this.objects = catalog.objects();
        this.isLowerCase = word.equals(word.toLowerCase(Locale.ROOT));
    }

    /** Returns the candidates for the word that begins at an index of the input. */
    Collection<Candidate> at(String input, int wordStart) throws SQLException {
        if (SqlToken.kindAfter(input.substring(0, wordStart)) != SqlToken.Kind.WORD) {
            return List.of();
        }
        List<SqlToken> tokens = new ArrayList<>(SqlToken.code(input.substring(0, wordStart)));
        tokens.subList(0, tokens.stream().map(SqlToken::text).toList().lastIndexOf(";") + 1)
                .clear();
        int at = tokens.size();
        tokens.add(SqlToken.NONE);
        SqlToken.code(input.substring(wordStart + word.length())).stream()
                .takeWhile(token -> !token.is(";"))
                .forEach(tokens::add);
        if (word.isEmpty()) {
            isLowerCase = !tokens.get(0).text().equals(tokens.get(0).upper());
        }
        addFor(tokens, at);
        return found.values();
    }

    private void addFor(List<SqlToken> tokens, int at) throws SQLException {
        SqlToken previous = SqlToken.at(tokens, at - 1);
        String keywords = AFTER_KEYWORD.getOrDefault(previous.upper(), AFTER_START.get(start(tokens, at)));
        if (keywords != null) {
            addKeywords(SqlWords.words(keywords));
        } else if (at == 0 || (previous.isIn(BEFORE_STATEMENT) && tokens.get(0).is("EXPLAIN"))) {
            addKeywords(SqlWords.STATEMENTS);
        } else if (previous.is(".")) {
            SqlToken qualifier = SqlToken.at(tokens, at - 2);
            CatalogObject table = tables(tokens).get(catalog.names().of(qualifier));
            if (table == null || startsTable(tokens, at - 2)) {
                objects(qualifier, object -> true);
            } else {
                addColumns(table);
            }
        } else if (previous.is("SEQUENCE")
                || (previous.is("FOR") && SqlToken.at(tokens, at - 2).is("VALUE"))) {
            objects(SqlToken.NONE, CatalogObject::isSequence);
        } else if (startsTable(tokens, at)) {
            objects(SqlToken.NONE, previous.is("VIEW") ? CatalogObject::isView : object -> !object.isSequence());
        } else if (previous.is("SET") && tokens.get(0).is("UPDATE")) {
            for (CatalogObject table : tables(tokens).values()) {
                addColumns(table);
            }
        } else if (previous.isIn(BEFORE_OPERAND) || isOperator(tokens, at - 1)) {
            addOperands(tables(tokens));
        } else {
            addKeywords(SqlWords.KEYWORDS);
            if (tokens.stream().noneMatch(token -> token.is("CASE") || token.is("MERGE"))) {
                // It would compete with WHERE.
                found.remove(cased("WHEN"));
            }
        }
    }

    /** Returns the words before an index as a key of {@link #AFTER_START}. */
    private static String start(List<SqlToken> tokens, int at) {
        return tokens.subList(0, at).stream()
                .map(token -> token.isName() && !token.isIn(SqlWords.KEYWORDS) ? "_" : token.upper())
                .collect(Collectors.joining(" "))
                .replace("_ . _", "_");
    }

    private static boolean isOperator(List<SqlToken> tokens, int at) {
        SqlToken token = tokens.get(at);
        boolean isAllColumns = token.is("*") && SqlToken.at(tokens, at - 1).isIn(Set.of("SELECT", ",", "."));
        return token.kind() == SqlToken.Kind.SYMBOL && !token.is(")") && !isAllColumns;
    }

    /** Whether the name of a table may begin at this index. */
    private static boolean startsTable(List<SqlToken> tokens, int at) {
        SqlToken previous = SqlToken.at(tokens, at - 1);
        if (!previous.is(",") && !previous.is("ON")) {
            return previous.isIn(BEFORE_TABLE)
                    || (previous.is("EXISTS") && SqlToken.at(tokens, at - 2).is("IF"));
        }
        // The clause at each level of parentheses.
        Deque<String> clauses = new ArrayDeque<>(List.of(""));
        for (SqlToken token : tokens.subList(0, at)) {
            if (token.is("(")) {
                clauses.push("");
            } else if (token.is(")") && clauses.size() > 1) {
                clauses.pop();
            } else if (token.isIn(CLAUSES)) {
                clauses.pop();
                clauses.push(token.upper());
            }
        }
        return previous.is(",")
                ? clauses.getFirst().equals("FROM")
                : clauses.getFirst().equals("INDEX") || tokens.get(0).isIn(Set.of("GRANT", "REVOKE"));
    }

    /** Returns the tables of a statement by their aliases, or by their names. */
    private Map<String, CatalogObject> tables(List<SqlToken> tokens) throws SQLException {
        Map<String, CatalogObject> tables = new HashMap<>();
        for (int i = 1; i < tokens.size(); i++) {
            if (tokens.get(i).isName() && startsTable(tokens, i)) {
                boolean hasSchema = SqlToken.at(tokens, i + 1).is(".");
                String schema = hasSchema ? catalog.names().of(tokens.get(i)) : catalog.currentSchema();
                int nameAt = hasSchema ? i + 2 : i;
                String name = catalog.names().of(SqlToken.at(tokens, nameAt));
                SqlToken alias = SqlToken.at(
                        tokens, nameAt + (SqlToken.at(tokens, nameAt + 1).is("AS") ? 2 : 1));
                String key = alias.isName() && !alias.isIn(SqlWords.KEYWORDS)
                        ? catalog.names().of(alias)
                        : name;
                objects.stream()
                        .filter(object ->
                                object.schema().equals(schema) && object.name().equals(name))
                        .forEach(object -> tables.put(key, object));
            }
        }
        return tables;
    }

    /** Returns the objects of a schema. Without one, it returns those of the current schema, and the other schemas. */
    Collection<Candidate> objects(SqlToken schema, Predicate<CatalogObject> kind) throws SQLException {
        String schemaName = schema.isName() ? catalog.names().of(schema) : catalog.currentSchema();
        for (CatalogObject object : objects) {
            if (object.schema().equals(schemaName) && kind.test(object)) {
                add(name(object.name()), "", true);
            }
        }
        if (!schema.isName()) {
            for (String other : catalog.schemas()) {
                if (!word.isEmpty() || !(other.equals(schemaName) || CatalogReader.isSystemSchema(other))) {
                    add(name(other), ".", false);
                }
            }
        }
        return found.values();
    }

    /** Without a first letter, the functions and keywords would hide the columns. */
    private void addOperands(Map<String, CatalogObject> tables) throws SQLException {
        for (CatalogObject table : tables.values()) {
            addColumns(table);
        }
        if (!word.isEmpty()) {
            catalog.functions().forEach(function -> add(cased(function), "(", false));
            catalog.routines().forEach(routine -> add(name(routine), "(", false));
            addKeywords(SqlWords.IN_EXPRESSIONS);
        }
    }

    private void addColumns(CatalogObject table) throws SQLException {
        catalog.columnNames(table).forEach(column -> add(name(column), "", true));
    }

    private void addKeywords(Set<String> keywords) {
        keywords.forEach(keyword -> add(cased(keyword), "", true));
    }

    /** Writes a name in the letter case of the user, unless this would make it another name. */
    private String name(String stored) {
        String name = catalog.sqlName(stored);
        if (word.startsWith("\"") && !name.startsWith("\"")) {
            return '"' + name + '"';
        }
        return catalog.names().folded(cased(name)).equals(stored) ? cased(name) : name;
    }

    private String cased(String text) {
        return isLowerCase ? text.toLowerCase(Locale.ROOT) : text;
    }

    private void add(String text, String suffix, boolean isComplete) {
        // A terminal would interpret the control characters of a name.
        if (ScreenText.harmless(text).equals(text)) {
            found.put(text + suffix, new Candidate(text + suffix, text + suffix, null, null, null, null, isComplete));
        }
    }
}
