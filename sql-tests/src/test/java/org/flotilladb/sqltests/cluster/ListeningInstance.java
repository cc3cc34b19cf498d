package org.flotilladb.sqltests.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.flotilladb.Changes;
import org.flotilladb.sqltests.processes.JavaProcess;

/**
 * An application with a node and a listener. The input line {@code TABLE INTERVAL_MS [SUBSCRIPTION]} replaces the listener, and an empty
 * line ends it. The process prints {@code ok} for each, and {@code got} with the new or changed IDs of each batch.
 */
public final class ListeningInstance {
    private ListeningInstance() {}

    static JavaProcess start(
            Path folder, List<String> addresses, int index, List<String> javaOptions, Consumer<String> output)
            throws IOException {
        String url = "jdbc:flotilla:node:" + folder.resolve("n" + index) + ";LISTEN=" + addresses.get(index) + ";PEERS="
                + String.join(",", addresses);
        return JavaProcess.start(folder, javaOptions, ListeningInstance.class.getName(), List.of(url), output);
    }

    public static void main(String[] args) throws IOException, SQLException {
        Changes.Connector connector = () -> DriverManager.getConnection(args[0]);
        try (Connection unused = connector.open();
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            System.out.println("started");
            Changes.Registration listener = null;
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                if (listener != null) {
                    listener.close();
                }
                listener = line.isEmpty() ? null : listen(Changes.of(connector), line.split(" ", -1));
                System.out.println("ok");
            }
        }
    }

    private static Changes.Registration listen(Changes all, String[] words) throws SQLException {
        Changes changes = all.tables(words[0]).interval(Duration.ofMillis(Long.parseLong(words[1])));
        return (words.length > 2 ? changes.subscription(words[2]) : changes)
                .listen(batch -> System.out.println(batch.changes().stream()
                        .filter(change -> change.newRow() != null)
                        .map(change -> " " + change.getLong("id"))
                        .collect(Collectors.joining("", "got", ""))));
    }
}
