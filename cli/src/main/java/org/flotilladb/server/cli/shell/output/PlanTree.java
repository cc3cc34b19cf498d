package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlToken;

/**
 * A step of a plan with the steps that it reads from. H2 returns a plan as the SQL of the statement, in which comments
 * after each table name its index and count its rows. The comment of a view contains the plan of its query.
 */
final class PlanTree {
    private static final Set<String> VERBS = SqlWords.words("SELECT INSERT UPDATE DELETE MERGE");
    private static final Set<String> QUERY_STARTS = SqlWords.words("SELECT WITH (");
    private static final Set<String> COMBINATIONS = SqlWords.words("UNION EXCEPT INTERSECT");
    private static final Set<String> BEFORE_TABLES = SqlWords.words("FROM JOIN UPDATE INTO USING");
    private static final Set<String> CLAUSES = SqlWords.words("WHERE GROUP HAVING QUALIFY ORDER OFFSET FETCH");
    private static final Set<String> CLAUSE_ENDS = SqlWords.words("UNION EXCEPT INTERSECT WINDOW");
    private static final Pattern SCAN_COUNT = Pattern.compile("scanCount: (\\d{1,18})");
    /** The index, the notes of Flotilla in parentheses, and the conditions for the index. */
    private static final Pattern ACCESS =
            Pattern.compile("((?:\"[^\"]*+\"|[^\":(])++)(?:\\((.*?)\\))?(?:: (.*))?", Pattern.DOTALL);

    private String title;
    private boolean isTable;
    /** H2 counts the rows that a table has returned, and the ends of its scans. 0 if the table was not read. */
    private long scanCount;
    /** Whether a query may stop before the end of its scans. */
    private boolean isLimited;

    private final List<String> details = new ArrayList<>();
    private final List<PlanTree> inputs = new ArrayList<>();

    private PlanTree(String title) {
        this.title = title;
    }

    /** Prints the plan as a tree, or as it is if it has no table with an index or a scan. */
    static void print(String plan, String time, LineOutput out) throws IOException {
        List<SqlToken> tokens = SqlToken.stream(plan).toList();
        PlanTree root = query(tokens);
        // H2 copies literals into its comments, where the marks of a comment would end or begin one.
        boolean isAmbiguous = tokens.stream()
                .anyMatch(token -> token.kind() != SqlToken.Kind.COMMENT
                        && (token.text().contains("/*") || token.text().contains("*/")));
        if (root.readsTable() && !isAmbiguous) {
            root.printBranch("", "", time, false, out);
        } else {
            out.line(plan);
        }
    }

    private static PlanTree query(List<SqlToken> tokens) {
        PlanTree query = new PlanTree("");
        PlanTree table = query;
        // The index of the keyword before a table whose comment is still to come.
        int tableAt = -1;
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            if (token.is("(") && (tableAt != i - 1 || SqlToken.at(tokens, i + 1).isIn(QUERY_STARTS))) {
                int end = closing(tokens, i);
                PlanTree enclosed = query(tokens.subList(i + 1, end));
                enclosed.isLimited |= SqlToken.at(tokens, i - 1).is("EXISTS");
                query.addSubqueries(enclosed);
                i = end;
            } else if (token.kind() == SqlToken.Kind.COMMENT) {
                String note = token.text().replaceAll("^/\\*|\\*/$", "").strip();
                Matcher count = SCAN_COUNT.matcher(note);
                if (count.matches()) {
                    table.scanCount = Long.parseLong(count.group(1));
                } else if (tableAt >= 0) {
                    table = table(tokens.subList(0, i), tableAt, note);
                    query.inputs.add(table);
                    tableAt = -1;
                } else if (!SqlToken.head(note, 1).get(0).is("WHERE")) {
                    query.details.add(note.replaceAll("\\s+", " "));
                }
            } else if (token.isIn(CLAUSES) && !query.title.isEmpty()) {
                query.details.add(text(tokens.subList(i, clauseEnd(tokens, i))));
                query.isLimited |= token.is("FETCH");
                tableAt = -1;
            } else if (token.is("INSERT") && i == 0) {
                // The target has no comment, because it is not read.
                query.title = text(tokens.stream()
                        .takeWhile(word -> !word.isIn(QUERY_STARTS))
                        .toList());
            } else if (token.isIn(COMBINATIONS) || (token.isIn(VERBS) && query.title.isEmpty())) {
                SqlToken next = SqlToken.at(tokens, i + 1);
                query.title = token.upper() + (next.is("ALL") || next.is("DISTINCT") ? " " + next.upper() : "");
            }
            if (token.isIn(BEFORE_TABLES) && !SqlToken.at(tokens, i - 1).is("DISTINCT")) {
                tableAt = i;
            }
        }
        return query;
    }

    /** Parentheses that hold no query have no title. Derived tables appear again in their comments, with their plans. */
    private void addSubqueries(PlanTree enclosed) {
        if (enclosed.readsTable()) {
            inputs.addAll(enclosed.title.isEmpty() ? enclosed.inputs : List.of(enclosed));
        }
    }

    private static PlanTree table(List<SqlToken> tokens, int keywordAt, String note) {
        int nameAt = keywordAt + 1;
        boolean isDerived = SqlToken.at(tokens, nameAt).is("(") && closing(tokens, nameAt) < tokens.size();
        if (SqlToken.at(tokens, nameAt).is("(")) {
            // An open parenthesis begins a nested join.
            nameAt = isDerived ? closing(tokens, nameAt) + 1 : nameAt + 1;
        }
        String join = SqlToken.at(tokens, keywordAt - 1).is("OUTER") ? "LEFT JOIN " : "JOIN ";
        // H2 gives a query of WITH its own name as an alias.
        boolean repeatsName = tokens.size() == nameAt + 2
                && tokens.get(nameAt).is(tokens.get(nameAt + 1).text());
        PlanTree table = new PlanTree((tokens.get(keywordAt).is("JOIN") ? join : "")
                + text(tokens.subList(nameAt + (repeatsName ? 1 : 0), tokens.size())));
        table.isTable = true;
        List<SqlToken> inner = SqlToken.stream(note).toList();
        Matcher access = ACCESS.matcher(note);
        if (SqlToken.at(inner, 0).isIn(QUERY_STARTS)) {
            table.addSubqueries(query(inner));
        } else if (note.equals("null")) {
            table.details.add("the result of the previous run");
        } else if (access.matches()) {
            List<SqlToken> name = SqlToken.code(access.group(1));
            String index = SqlToken.at(name, name.size() - 1).unquoted();
            String condition = access.group(3) == null ? "" : ": " + text(SqlToken.code(access.group(3)));
            boolean isIndex = name.size() == 3 && !index.equals("tableScan");
            String other =
                    index.equals("tableScan") ? "full scan" : access.group(1).strip();
            table.details.add((isIndex ? "index " + index : other) + condition);
            if (access.group(2) != null) {
                table.details.add("read: " + access.group(2).replace(") (", "; "));
            }
        }
        return table;
    }

    private static int closing(List<SqlToken> tokens, int open) {
        int depth = 0;
        for (int i = open; i < tokens.size(); i++) {
            depth += tokens.get(i).is("(") ? 1 : tokens.get(i).is(")") ? -1 : 0;
            if (depth == 0) {
                return i;
            }
        }
        return tokens.size();
    }

    private static int clauseEnd(List<SqlToken> tokens, int start) {
        int end = start + 1;
        while (end < tokens.size()
                && !tokens.get(end).isIn(CLAUSES)
                && !tokens.get(end).isIn(CLAUSE_ENDS)
                && !tokens.get(end).is(":")) {
            end = tokens.get(end).is("(") ? closing(tokens, end) + 1 : end + 1;
        }
        return Math.min(end, tokens.size());
    }

    /** Returns SQL in one line, without comments, subqueries and the quotes of simple names. */
    private static String text(List<SqlToken> tokens) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            text.append(i > 0 && tokens.get(i - 1).end() < token.start() ? " " : "");
            if (token.is("(") && SqlToken.at(tokens, i + 1).is("SELECT")) {
                text.append("(subquery)");
                i = closing(tokens, i);
            } else if (token.kind() != SqlToken.Kind.COMMENT) {
                text.append(token.text().matches("\"\\w+\"") ? token.unquoted() : token.text());
            }
        }
        return text.toString().strip();
    }

    private boolean readsTable() {
        return isTable || !inputs.isEmpty();
    }

    /** A joined table has a scan for each row before it, so only the first table of a query has a known number of ends. */
    private String rows(PlanTree table, boolean isRepeated) {
        boolean isExact = !isLimited && !isJoined(table) && !title.equals("MERGE");
        return table.scanCount == 0
                ? ""
                : String.format(
                        Locale.ROOT,
                        "rows: %s%,d%s",
                        isExact ? "" : "at most ",
                        table.scanCount - (isLimited ? 0 : 1),
                        isRepeated ? " in the last run" : "");
    }

    private boolean isJoined(PlanTree input) {
        return input.isTable
                && inputs.subList(0, inputs.indexOf(input)).stream().anyMatch(before -> before.isTable);
    }

    /** @param isRepeated whether H2 may run this step several times. Each run starts the counts again */
    private void printBranch(String branch, String indent, String figure, boolean isRepeated, LineOutput out)
            throws IOException {
        String below = indent + (inputs.isEmpty() ? "   " : "│  ");
        out.styledLine(branch + out.bold(ScreenText.visible(title)) + (figure.isEmpty() ? "" : "  (" + figure + ")"));
        for (String detail : details) {
            String hanging = "";
            for (String line :
                    ScreenText.wrap(ScreenText.visible(detail), Math.max(20, out.columns() - below.length() - 3))) {
                out.styledLine(below + hanging + line.stripTrailing());
                hanging = "  ";
            }
        }
        for (int i = 0; i < inputs.size(); i++) {
            boolean isLast = i == inputs.size() - 1;
            PlanTree input = inputs.get(i);
            boolean isSubquery = !input.isTable
                    && !isTable
                    && !SqlToken.head(title, 1).get(0).isIn(COMBINATIONS);
            input.isLimited |= isLimited && !isSubquery;
            input.printBranch(
                    indent + (isLast ? "└─ " : "├─ ") + (isSubquery ? "subquery " : ""),
                    indent + (isLast ? "   " : "│  "),
                    rows(input, isRepeated),
                    isRepeated || isSubquery || isJoined(input),
                    out);
        }
    }
}
