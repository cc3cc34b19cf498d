package org.flotilladb.postgres;

import static org.flotilladb.postgres.TestPort.run;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.postgresql.jdbc.PgResultSet;

/** Runs generated cases at PostgreSQL or at the port, and writes their results without what each database may choose. */
final class PortAnswers implements AutoCloseable {
    /** Simple queries, unnamed statements with results as text, and named ones with results in binary form. */
    static final List<String> PROTOCOLS = List.of(
            "&preferQueryMode=extendedForPrepared&prepareThreshold=0", "&prepareThreshold=0", "&prepareThreshold=-1");

    /** With these the port refuses a step of a session that PostgreSQL may accept. */
    private static final Set<String> REFUSALS = Set.of("0A000", "25001", "3B001");

    /** @param kind a rule of the grammar */
    record Case(String kind, String zone, int protocol, List<PortGrammar.Statement> statements) {
        @Override
        public String toString() {
            return statements + " in " + zone + PROTOCOLS.get(protocol).replaceAll(".*&", " with ");
        }
    }

    /** @param text null if it has failed */
    record Answer(String text, SQLException failure) {}

    interface Opener {
        Connection open(String options) throws SQLException;
    }

    private final List<Connection> connections = new ArrayList<>();
    private final boolean isJudge;

    PortAnswers(Opener opener, boolean isJudge) throws SQLException, IOException {
        this.isJudge = isJudge;
        for (String protocol : PROTOCOLS) {
            connections.add(opener.open("&stringtype=unspecified" + protocol));
        }
        run(connections.getFirst(), "SET TimeZone = 'UTC'");
        for (String statement : PortGrammar.resource("schema.sql").lines().toList()) {
            try {
                run(connections.getFirst(), statement);
            } catch (SQLException e) {
                throw new SQLException(statement + ": " + e.getMessage(), e);
            }
        }
    }

    Answer of(Case each) throws SQLException {
        Connection connection = connections.get(each.protocol());
        run(connection, "SET TimeZone = '" + each.zone() + "'");
        boolean writes = each.kind().equals("change") || each.kind().equals("step");
        try {
            if (each.kind().equals("step")) {
                return new Answer(session(connection, each), null);
            } else if (writes) {
                run(connection, "BEGIN");
            }
            String rows = result(connection, each.statements().getFirst(), each.kind());
            return new Answer(
                    writes ? rows + result(connection, new PortGrammar.Statement("TABLE w", List.of()), "") : rows,
                    null);
        } catch (SQLException e) {
            return new Answer(null, e);
        } finally {
            if (writes) {
                reset(connection, each.kind().equals("step"));
            }
        }
    }

    private static void reset(Connection connection, boolean hasSettings) throws SQLException {
        try {
            run(connection, "ROLLBACK");
        } catch (SQLException e) {
            // The port reports that DDL stays. The next statement shows that the transaction has ended.
        }
        if (hasSettings) {
            run(
                    connection,
                    "RESET ALL; DELETE FROM log; DELETE FROM acme.log; DELETE FROM \"acme-eu\".log; DELETE FROM \"Acme Two\".log");
            run(connection, "DISCARD TEMP");
        }
    }

    /** Here an error is a result too, because the later steps depend on it. */
    private String session(Connection connection, Case each) throws SQLException {
        run(connection, "SET search_path = public");
        StringBuilder text = new StringBuilder();
        for (PortGrammar.Statement step : each.statements()) {
            try {
                text.append(result(connection, step, "").replace("\"$user\", ", ""));
            } catch (SQLException e) {
                if (!isJudge
                        && REFUSALS.contains(e.getSQLState())
                        && !(e.getSQLState().equals("3B001") && !text.toString().contains("DDL"))) {
                    throw e;
                }
                text.append("error");
            }
            text.append(step.sql().startsWith("CREATE") ? "DDL; " : "; ");
        }
        return text.toString();
    }

    private static String result(Connection connection, PortGrammar.Statement statement, String kind)
            throws SQLException {
        boolean isPrepared = !statement.parameters().isEmpty() || kind.equals("ordered");
        try (Statement sent =
                isPrepared ? connection.prepareStatement(statement.sql()) : connection.createStatement()) {
            for (int i = 0; i < statement.parameters().size(); i++) {
                ((PreparedStatement) sent)
                        .setString(i + 1, statement.parameters().get(i));
            }
            if (!(isPrepared ? ((PreparedStatement) sent).execute() : sent.execute(statement.sql()))) {
                return "count " + sent.getUpdateCount() + " ";
            }
            ResultSet result = sent.getResultSet();
            List<String> header = new ArrayList<>();
            List<String> types = new ArrayList<>();
            for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                types.add(type(result, i));
                header.add(result.getMetaData().getColumnLabel(i) + " " + types.getLast());
            }
            List<String> rows = new ArrayList<>();
            while (result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= types.size(); i++) {
                    row.add(value(
                            types.get(i - 1).equals("bytea")
                                    ? Arrays.toString(result.getBytes(i))
                                    : result.getString(i),
                            types.get(i - 1),
                            kind.equals("approximate")));
                }
                rows.add(row.toString());
            }
            return header + " "
                    + (kind.equals("ordered") ? rows : rows.stream().sorted().toList());
        }
    }

    /** By the number, because the driver would ask the catalog for the name. */
    private static String type(ResultSet result, int column) throws SQLException {
        WireType type = WireType.withOid(result.unwrap(PgResultSet.class).getColumnOID(column));
        PgType element = type == null || type.element().isString()
                ? PgType.TEXT
                : type.element().isJson() ? PgType.JSON : type.element();
        return new WireType(element, type != null && type.isArray()).catalogName();
    }

    private static String value(String text, String type, boolean isApproximate) {
        if (text == null) {
            return "NULL";
        } else if (type.endsWith("json") || (type.equals("text") && text.matches("\\{\".*|\\[1.*"))) {
            return text.replaceAll("[ \"]", "");
        } else if (type.startsWith("_")) {
            // The driver quotes each element that it has received in binary form.
            return text.replace("\"", "").replaceAll("(\\.\\d*?)0+\\b", "$1").replaceAll("\\.(?!\\d)", "");
        } else if (!Set.of("numeric", "float4", "float8").contains(type) || !text.matches("[-+\\d.eE]+")) {
            return text;
        }
        BigDecimal number = new BigDecimal(text);
        BigDecimal rounded = isApproximate
                ? number.round(new MathContext(12))
                        .round(new MathContext(type.equals("float4") ? 5 : 9))
                        .setScale(9, RoundingMode.HALF_UP)
                : number;
        return rounded.stripTrailingZeros().toString();
    }

    @Override
    public void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }
}
