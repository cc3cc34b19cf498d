package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.shell.text.ShellToken;
import org.flotilladb.server.cli.shell.text.SqlWords;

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
    private String figure = "";
    private boolean isTable;
    private final List<String> details = new ArrayList<>();
    private final List<PlanTree> inputs = new ArrayList<>();

    private PlanTree(String title) {
        this.title = title;
    }

    /** Prints the plan as a tree, or as it is if it has no table with an index or a scan. */
    static void print(String plan, String time, LineOutput out) throws IOException {
        List<ShellToken> tokens = ShellToken.stream(plan).toList();
        PlanTree root = query(tokens);
        // H2 copies literals into its comments, where the marks of a comment would end or begin one.
        boolean isAmbiguous = tokens.stream()
                .anyMatch(token -> token.kind() != ShellToken.Kind.COMMENT
                        && (token.text().contains("/*") || token.text().contains("*/")));
        if (root.readsTable() && !isAmbiguous) {
            root.figure = time;
            root.printBranch("", "", out);
        } else {
            out.line(plan);
        }
    }

    private static PlanTree query(List<ShellToken> tokens) {
        PlanTree query = new PlanTree("");
        PlanTree table = query;
        // The index of the keyword before a table whose comment is still to come.
        int tableAt = -1;
        for (int i = 0; i < tokens.size(); i++) {
            ShellToken token = tokens.get(i);
            if (token.is("(")
                    && (tableAt != i - 1 || ShellToken.at(tokens, i + 1).isIn(QUERY_STARTS))) {
                int end = closing(tokens, i);
                query.addSubqueries(query(tokens.subList(i + 1, end)));
                i = end;
            } else if (token.kind() == ShellToken.Kind.COMMENT) {
                String note = token.text().replaceAll("^/\\*|\\*/$", "").strip();
                Matcher count = SCAN_COUNT.matcher(note);
                if (count.matches()) {
                    table.figure = String.format(Locale.ROOT, "rows: %,d", Long.parseLong(count.group(1)));
                } else if (tableAt >= 0) {
                    table = table(tokens.subList(0, i), tableAt, note);
                    query.inputs.add(table);
                    tableAt = -1;
                } else if (!ShellToken.head(note, 1).get(0).is("WHERE")) {
                    query.details.add(note.replaceAll("\\s+", " "));
                }
            } else if (token.isIn(CLAUSES) && !query.title.isEmpty()) {
                query.details.add(text(tokens.subList(i, clauseEnd(tokens, i))));
                tableAt = -1;
            } else if (token.isIn(COMBINATIONS) || (token.isIn(VERBS) && query.title.isEmpty())) {
                query.title = token.upper() + (ShellToken.at(tokens, i + 1).is("ALL") ? " ALL" : "");
            }
            if (token.isIn(BEFORE_TABLES)) {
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

    private static PlanTree table(List<ShellToken> tokens, int keywordAt, String note) {
        int nameAt = keywordAt + 1;
        boolean isDerived = ShellToken.at(tokens, nameAt).is("(") && closing(tokens, nameAt) < tokens.size();
        if (ShellToken.at(tokens, nameAt).is("(")) {
            // An open parenthesis begins a nested join.
            nameAt = isDerived ? closing(tokens, nameAt) + 1 : nameAt + 1;
        }
        String join = ShellToken.at(tokens, keywordAt - 1).is("OUTER") ? "LEFT JOIN " : "JOIN ";
        PlanTree table = new PlanTree(
                (tokens.get(keywordAt).is("JOIN") ? join : "") + text(tokens.subList(nameAt, tokens.size())));
        table.isTable = true;
        List<ShellToken> inner = ShellToken.stream(note).toList();
        Matcher access = ACCESS.matcher(note);
        if (ShellToken.at(inner, 0).isIn(QUERY_STARTS)) {
            table.addSubqueries(query(inner));
        } else if (access.matches()) {
            List<ShellToken> name = ShellToken.code(access.group(1));
            String index = ShellToken.at(name, name.size() - 1).unquoted();
            String condition = access.group(3) == null ? "" : ": " + text(ShellToken.code(access.group(3)));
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

    private static int closing(List<ShellToken> tokens, int open) {
        int depth = 0;
        for (int i = open; i < tokens.size(); i++) {
            depth += tokens.get(i).is("(") ? 1 : tokens.get(i).is(")") ? -1 : 0;
            if (depth == 0) {
                return i;
            }
        }
        return tokens.size();
    }

    private static int clauseEnd(List<ShellToken> tokens, int start) {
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
    private static String text(List<ShellToken> tokens) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < tokens.size(); i++) {
            ShellToken token = tokens.get(i);
            text.append(i > 0 && tokens.get(i - 1).end() < token.start() ? " " : "");
            if (token.is("(") && ShellToken.at(tokens, i + 1).is("SELECT")) {
                text.append("(subquery)");
                i = closing(tokens, i);
            } else if (token.kind() != ShellToken.Kind.COMMENT) {
                text.append(token.text().matches("\"\\w+\"") ? token.unquoted() : token.text());
            }
        }
        return text.toString().strip();
    }

    private boolean readsTable() {
        return isTable || !inputs.isEmpty();
    }

    private void printBranch(String branch, String indent, LineOutput out) throws IOException {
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
            inputs.get(i).printBranch(indent + (isLast ? "└─ " : "├─ "), indent + (isLast ? "   " : "│  "), out);
        }
    }
}
