package org.flotilladb.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** A response, with the headers that confine the page. */
record ConsoleResponse(int status, String type, byte[] body) {
    /** With trusted types, the browser also refuses each assignment of text to {@code innerHTML}. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'";

    private static final long WRITE_LIMIT_MS = 30_000;

    static ConsoleResponse json(int status, Object value) {
        return new ConsoleResponse(
                status, "application/json", JsonEncoder.of(value).getBytes(StandardCharsets.UTF_8));
    }

    static ConsoleResponse of(RefusedRequest refusal) {
        return json(refusal.status, Map.of("error", String.valueOf(refusal.getMessage())));
    }

    /** An interrupt closes the connection of a client that does not read. */
    void send(HttpExchange exchange) {
        FutureTask<Void> write = new FutureTask<>(() -> write(exchange), null);
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        var unused = written.orTimeout(WRITE_LIMIT_MS, TimeUnit.MILLISECONDS).exceptionally(late -> write.cancel(true));
        write.run();
        written.complete(true);
    }

    private void write(HttpExchange exchange) {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", type + "; charset=utf-8");
        headers.set("Content-Security-Policy", POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "same-origin");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        headers.set("Cache-Control", "no-store");
        boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
        try (exchange) {
            exchange.sendResponseHeaders(status, hasBody ? body.length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(body);
            }
        } catch (IOException e) {
            // The browser has left the page.
        }
    }
}
