package org.flotilladb.server.node.http;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** A response of an {@link HttpPort}. */
public record WebResponse(int status, Map<String, String> headers, byte[] body) {
    /** A line of plain text. */
    public static WebResponse text(int status, String text) {
        return new WebResponse(
                status,
                Map.of("Content-Type", "text/plain; charset=utf-8"),
                (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    public WebResponse withHeader(String name, String value) {
        Map<String, String> all = new HashMap<>(headers);
        all.put(name, value);
        return new WebResponse(status, all, body);
    }
}
