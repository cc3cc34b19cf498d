package org.flotilladb.console;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.flotilladb.server.node.http.WebResponse;

/** Creates responses, with the headers that confine the page. */
final class ConsoleResponse {
    /** With trusted types, the browser also refuses each assignment of text to {@code innerHTML}. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'";

    private ConsoleResponse() {}

    static WebResponse of(int status, String type, byte[] body) {
        Map<String, String> headers = Map.of(
                "Content-Type", type + "; charset=utf-8",
                "Content-Security-Policy", POLICY,
                "X-Content-Type-Options", "nosniff",
                "Referrer-Policy", "same-origin",
                "Cross-Origin-Resource-Policy", "same-origin");
        return new WebResponse(status, headers, body);
    }

    static WebResponse json(int status, Object value) {
        return of(status, "application/json", JsonEncoder.of(value).getBytes(StandardCharsets.UTF_8));
    }

    static WebResponse of(RefusedRequest refusal) {
        return json(refusal.status, Map.of("error", String.valueOf(refusal.getMessage())));
    }
}
