package org.flotilladb.console;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.server.node.http.ConsoleProvider;
import org.flotilladb.server.node.http.WebRequest;
import org.flotilladb.server.node.http.WebResponse;

/**
 * Checks and dispatches the requests of the page. It checks a request on the thread of the port, and answers it
 * on its own threads. Safe for use by many threads.
 */
final class ConsoleHandler implements ConsoleProvider.Pages {

    private static final int MAX_FIELDS = 8;
    private static final int MAX_WAITING = 32;

    private final RequestGuard guard;
    private final ConsoleLogins logins;
    private final boolean asksDatabase;

    // Separate threads, so that requests without a login cannot delay those with one, and long queries cannot delay
    // their cancellation.
    private final Workers fileThreads = threads(4);
    private final Workers loginThreads = threads(2);
    private final Workers editorThreads = threads(16);
    private final Workers monitorThreads = threads(16);

    ConsoleHandler(RequestGuard guard, ConsoleLogins logins, boolean asksDatabase) {
        this.guard = guard;
        this.logins = logins;
        this.asksDatabase = asksDatabase;
    }

    private static Workers threads(int count) {
        return new Workers("flotilla-console", count);
    }

    @Override
    public String address(int port) {
        return guard.address(port);
    }

    @Override
    public CompletableFuture<WebResponse> respond(WebRequest request) {
        try {
            guard.checkSite(request);
            boolean isCall = request.path().startsWith("/api/");
            List<String> methods = isCall ? List.of("POST") : List.of("GET", "HEAD");
            if (!methods.contains(request.method())) {
                return CompletableFuture.completedFuture(
                        ConsoleResponse.of(new RefusedRequest(405, "Use " + methods.get(0) + "."))
                                .withHeader("Allow", String.join(", ", methods)));
            }
            if (!isCall) {
                return run(fileThreads, () -> PageFiles.find(request.path()));
            }
            guard.checkToken(request);
            return dispatch(request, request.path().substring("/api/".length()), form(request.body()));
        } catch (RefusedRequest e) {
            return CompletableFuture.completedFuture(ConsoleResponse.of(e));
        }
    }

    private CompletableFuture<WebResponse> dispatch(WebRequest request, String call, UnaryOperator<String> field) {
        if (call.equals("site")) {
            return run(fileThreads, () -> ConsoleResponse.json(200, Map.of("asksDatabase", asksDatabase)));
        }
        if (call.equals("login")) {
            return run(loginThreads, () -> {
                String database = asksDatabase ? field.apply("database") : "";
                return ConsoleResponse.json(
                        200,
                        logins.logIn(database, field.apply("user"), field.apply("password"))
                                .describe());
            });
        }
        ConsoleLogin login = logins.find(request.header("Flotilla-Login"));
        return run(
                call.equals("run") ? editorThreads : monitorThreads,
                () -> ConsoleResponse.json(200, answer(login, call, field)));
    }

    private Object answer(ConsoleLogin login, String call, UnaryOperator<String> field) throws SQLException {
        String tab = field.apply("tab");
        switch (call) {
            case "health" -> {
                return login.monitor().health();
            }
            case "query" -> {
                return login.monitor(field.apply("database")).query(field.apply("name"), field.apply("argument"));
            }
            case "run" -> {
                return login.editor(tab)
                        .run(
                                field.apply("sql"),
                                new EditorState(
                                        field.apply("session"),
                                        field.apply("schema"),
                                        field.apply("inTransaction").equals("true")));
            }
            case "editor" -> {
                return Map.of("isOpen", login.hasSession(tab, field.apply("session")));
            }
            case "cancel" -> login.cancelEditor(tab);
            case "leave" -> login.closeEditor(tab);
            case "logout" -> logins.logOut(login);
            default -> throw new RefusedRequest(404, "The console has no such call: load the page again.");
        }
        return Map.of();
    }

    /** Returns the fields by their names. A missing one is empty. */
    private static UnaryOperator<String> form(byte[] body) {
        Map<String, String> fields = new HashMap<>();
        try {
            for (String field : new String(body, StandardCharsets.UTF_8).split("&", MAX_FIELDS)) {
                String[] parts = field.split("=", 2);
                fields.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
            }
        } catch (IllegalArgumentException e) {
            throw new RefusedRequest(400, "The request is malformed: send its fields URL-encoded.");
        }
        return name -> fields.getOrDefault(name, "");
    }

    private static CompletableFuture<WebResponse> run(Workers threads, Callable<WebResponse> work) {
        synchronized (threads) {
            if (threads.waiting() >= MAX_WAITING) {
                throw new RefusedRequest(503, "The console has too many requests: try again in a moment.");
            }
            return threads.call(() -> outcome(work));
        }
    }

    private static WebResponse outcome(Callable<WebResponse> work) {
        try {
            return work.call();
        } catch (RefusedRequest e) {
            return ConsoleResponse.of(e);
        } catch (SQLException e) {
            return ConsoleResponse.json(422, ResultReader.failure(e));
        } catch (Exception e) {
            return ConsoleResponse.of(new RefusedRequest(500, "The console has failed: " + e));
        }
    }

    @Override
    public void close() {
        // No interrupt: a thread may be running the loop of an embedded Store.
        List.of(fileThreads, loginThreads, editorThreads, monitorThreads).forEach(Workers::finish);
        logins.close();
    }
}
