package org.flotilladb.server.cli.transfer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.Changes;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** The command {@code changes} prints committed changes, with the field names of Debezium. */
@Command(name = "changes", description = "Print each committed change of tables as JSON Lines, in commit order.")
public final class ChangesCommand implements Callable<Integer> {
    private static final JsonFactory JSON = new JsonFactory();

    /** UTF-8 has no bytes for it, but JSON has an escape. */
    private static final Pattern HALF_OF_A_PAIR = Pattern.compile("\\p{Cs}");

    @Parameters(index = "0", paramLabel = "URL", description = "A JDBC URL, or HOST:PORT of a cluster.")
    private String url;

    @Parameters(index = "1..*", paramLabel = "TABLE", description = "By default, all tables that the user may read.")
    private String[] tables = {};

    @Option(
            names = "--from",
            paramLabel = "MOMENT",
            description = "Begin after a position, a time or an age such as 10min. By default, now.")
    private String from;

    @Option(names = "--to", paramLabel = "MOMENT", description = "End at this moment; 0s is now. By default, go on.")
    private String to;

    @Option(
            names = "--subscription",
            paramLabel = "NAME",
            description = "Keep the position in the database, and continue there the next time.")
    private String subscription;

    @Option(names = "--existing-rows", description = "Begin with the rows that the tables have at the start.")
    private boolean existingRows;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws Exception {
        if (subscription != null && (from != null || to != null)) {
            throw new UsageException("a subscription has its own position: omit --from and --to");
        }
        if (to != null && from == null) {
            throw new UsageException("--to needs --from");
        }
        Changes changes =
                Changes.of(() -> connections.openExisting("changes", url)).tables(tables);
        changes =
                from != null ? changes.from(from) : subscription != null ? changes.subscription(subscription) : changes;
        changes = existingRows ? changes.withExistingRows() : changes;
        if (to != null) {
            changes.readUntil(to, ChangesCommand::print);
            return 0;
        }
        throw follow(changes);
    }

    /** Returns the failure that ends the command. A gap is one, and a leader that changes is none. */
    private static Exception follow(Changes changes) throws SQLException {
        CompletableFuture<Throwable> end = new CompletableFuture<>();
        Changes.Listener printer = new Changes.Listener() {
            @Override
            public void onChanges(Changes.Batch batch) throws IOException {
                if (end.isDone()) {
                    throw new CliException("the command has ended");
                }
                print(batch);
            }

            @Override
            public void onFailure(Throwable failure) {
                String state = failure instanceof SQLException e ? Objects.toString(e.getSQLState(), "") : "";
                if (Stream.of("08", "40", "HYT", "57014").noneMatch(state::startsWith)) {
                    end.complete(failure);
                }
            }
        };
        try (Changes.Registration registration = changes.listen(printer)) {
            Runtime.getRuntime().addShutdownHook(new Thread(registration::close));
            System.err.println("Waiting for changes. Ctrl-C ends the command.");
            Throwable failure = end.join();
            return failure instanceof Exception e ? e : new CliException(failure.toString(), failure);
        }
    }

    private static void print(Changes.Batch batch) throws IOException {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (Changes.Change change : batch) {
            try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), lines)) {
                write(change, json);
            }
            lines.write('\n');
        }
        lines.writeTo(System.out);
        if (System.out.checkError()) {
            throw new CliException("the changes could not be written to standard output");
        }
    }

    private static void write(Changes.Change change, JsonGenerator json) {
        json.writeStartObject();
        json.writeStringProperty(
                "op",
                switch (change.kind()) {
                    case INSERT -> change.transactionId() == 0 ? "r" : "c";
                    case UPDATE -> "u";
                    case DELETE -> "d";
                    case RESET -> "reset";
                });
        writeRaw("key", change.key(), json);
        writeRaw("before", change.oldRow(), json);
        writeRaw("after", change.newRow(), json);
        json.writeObjectPropertyStart("source");
        json.writeStringProperty("schema", change.schema());
        json.writeStringProperty("table", change.table());
        json.writeStringProperty("position", change.position());
        // As a number it would be rounded by JavaScript and jq.
        json.writeStringProperty("txId", String.valueOf(change.transactionId()));
        json.writeNumberProperty("ts_ms", change.committed().toEpochMilli());
        json.writeEndObject();
        json.writeEndObject();
    }

    private static void writeRaw(String name, String value, JsonGenerator json) {
        json.writeName(name);
        json.writeRawValue(
                value == null
                        ? "null"
                        : HALF_OF_A_PAIR
                                .matcher(value)
                                .replaceAll(half -> "\\\\u"
                                        + Integer.toHexString(half.group().charAt(0))));
    }
}
