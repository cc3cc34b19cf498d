package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** One bucket in memory, on the loopback address. It does not check signatures, and a listing has two entries a page. Thread-safe. */
public final class FakeBucket implements AutoCloseable {
    /** Handles a request instead of the bucket. Throwing drops the connection, and returning without an answer stalls it. */
    public interface Fault {
        void handle(FakeBucket bucket, HttpExchange exchange) throws IOException;
    }

    /** Executes the request, and drops the connection. */
    public static final Fault LOST_RESPONSE = (bucket, exchange) -> {
        bucket.execute(exchange);
        throw new IOException("injected");
    };

    /** Sends half of the body, and keeps the connection open. */
    public static final Fault STALLED_BODY = (bucket, exchange) -> {
        Reply reply = bucket.execute(exchange);
        exchange.sendResponseHeaders(reply.status, reply.body.length);
        exchange.getResponseBody().write(reply.body, 0, reply.body.length / 2);
        exchange.getResponseBody().flush();
    };

    /** Sends half of the body, and drops the connection. */
    public static final Fault BROKEN_BODY = (bucket, exchange) -> {
        STALLED_BODY.handle(bucket, exchange);
        throw new IOException("injected");
    };

    private record Injection(String pattern, AtomicInteger left, Fault fault) {}

    private record Upload(String key, String writer, Map<Integer, byte[]> parts) {}

    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final Map<String, String> writers = new HashMap<>();
    private final Map<String, Upload> uploads = new ConcurrentHashMap<>();
    private final List<Injection> injections = new CopyOnWriteArrayList<>();
    private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
    private final Map<String, String> earlierProperties = new HashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    public volatile int pageEntries = 2;

    public FakeBucket() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** The system properties that lead to this bucket. They allow three attempts. */
    public Map<String, String> properties() {
        return Map.of(
                "aws.endpointUrl",
                "http://127.0.0.1:" + server.getAddress().getPort(),
                "aws.endpointUrlS3",
                "",
                "aws.accessKeyId",
                "id",
                "aws.secretAccessKey",
                "secret",
                "aws.sessionToken",
                "",
                "aws.caBundle",
                "",
                "aws.maxAttempts",
                "3");
    }

    /** Sets the system properties until {@link #close}. Call it once, in a test that runs beside no other user of buckets. */
    public synchronized FakeBucket useInThisProcess() {
        properties().forEach((name, value) -> earlierProperties.put(name, System.setProperty(name, value)));
        return this;
    }

    public String location(String prefix) {
        return "s3://backups/" + prefix;
    }

    /** The content by key, which a test may change. */
    public NavigableMap<String, byte[]> objects() {
        return objects;
    }

    public List<String> unfinishedKeys() {
        return uploads.values().stream().map(Upload::key).sorted().toList();
    }

    /** Each has the form {@code PUT /backups/key?query}. */
    public List<String> requests() {
        return List.copyOf(requests);
    }

    /** Applies a fault to the next {@link #requests} whose beginning matches the regular expression. */
    public void inject(String pattern, int count, Fault fault) {
        injections.add(new Injection(pattern + ".*", new AtomicInteger(count), fault));
    }

    public void heal() {
        injections.clear();
    }

    public static Fault answer(int status, String body) {
        return (bucket, exchange) -> new Reply(status, body).send(exchange);
    }

    public static Fault error(int status, String code) {
        return (bucket, exchange) -> Reply.error(status, code).send(exchange);
    }

    private void handle(HttpExchange exchange) throws IOException {
        String request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
        requests.add(request);
        // On a reused connection, Nagle's algorithm would delay each body by 40 ms.
        exchange.getResponseHeaders().set("Connection", "close");
        for (Injection each : injections) {
            if (request.matches(each.pattern()) && each.left().getAndDecrement() > 0) {
                each.fault().handle(this, exchange);
                return;
            }
        }
        execute(exchange).send(exchange);
    }

    private synchronized Reply execute(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        String[] path = exchange.getRequestURI().getPath().split("/", 3);
        if (!path[1].equals("backups")) {
            return Reply.error(404, "NoSuchBucket");
        }
        Map<String, String> query = new HashMap<>();
        for (String pair :
                Objects.toString(exchange.getRequestURI().getRawQuery(), "=").split("&", -1)) {
            query.put(pair.split("=", 2)[0], URLDecoder.decode(pair.split("=", 2)[1], UTF_8));
        }
        exchange.getResponseHeaders().set("ETag", "\"uploaded\"");
        String key = path[2];
        if (query.containsKey("uploadId")) {
            return continueUpload(exchange.getRequestMethod(), query, body);
        }
        if (key.isEmpty()) {
            return query.containsKey("uploads") ? listUploads() : list(query);
        }
        return switch (exchange.getRequestMethod()) {
            case "PUT" -> {
                objects.put(key, body);
                writers.put(key, exchange.getRequestHeaders().getFirst("x-amz-meta-writer"));
                yield new Reply(200, "");
            }
            case "POST" -> {
                String id = UUID.randomUUID().toString();
                String writer = exchange.getRequestHeaders().getFirst("x-amz-meta-writer");
                uploads.put(id, new Upload(key, writer, new TreeMap<>()));
                yield new Reply(200, element("InitiateMultipartUploadResult", text("UploadId", id)));
            }
            case "DELETE" -> {
                objects.remove(key);
                yield new Reply(204, "");
            }
            default -> get(key, exchange);
        };
    }

    private Reply get(String key, HttpExchange exchange) {
        byte[] object = objects.get(key);
        if (object == null) {
            return Reply.error(404, "NoSuchKey");
        }
        exchange.getResponseHeaders().set("ETag", "\"" + System.identityHashCode(object) + "\"");
        exchange.getResponseHeaders().set("x-amz-meta-writer", writers.getOrDefault(key, "none"));
        String range = exchange.getRequestHeaders().getFirst("Range");
        if (range == null) {
            return new Reply(200, object);
        }
        int first = Integer.parseInt(range.split("[=-]", 3)[1]);
        int last = Math.min(Integer.parseInt(range.split("[=-]", 3)[2]), object.length - 1);
        exchange.getResponseHeaders().set("Content-Range", "bytes " + first + "-" + last + "/" + object.length);
        return first > last
                ? Reply.error(416, "InvalidRange")
                : new Reply(206, Arrays.copyOfRange(object, first, last + 1));
    }

    private Reply continueUpload(String method, Map<String, String> query, byte[] body) {
        Upload upload = uploads.get(query.get("uploadId"));
        if (upload == null) {
            return Reply.error(404, "NoSuchUpload");
        }
        if (method.equals("PUT")) {
            upload.parts().put(Integer.valueOf(query.get("partNumber")), body);
            return new Reply(200, "");
        }
        uploads.remove(query.get("uploadId"));
        if (method.equals("DELETE")) {
            return new Reply(204, "");
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        upload.parts().values().forEach(all::writeBytes);
        objects.put(upload.key(), all.toByteArray());
        writers.put(upload.key(), upload.writer());
        return new Reply(200, " \n<?xml version=\"1.0\"?><CompleteMultipartUploadResult/>");
    }

    void beginUpload(String key) {
        uploads.put(UUID.randomUUID().toString(), new Upload(key, "other", new TreeMap<>()));
    }

    private Reply listUploads() {
        StringBuilder xml = new StringBuilder();
        uploads.forEach((id, upload) ->
                xml.append(element("Upload", text("Key", upload.key()) + text("UploadId", id))));
        return new Reply(200, element("ListMultipartUploadsResult", xml));
    }

    private Reply list(Map<String, String> query) {
        String prefix = query.get("prefix");
        List<String> rest = objects.keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> prefix + key.substring(prefix.length()).replaceFirst("/.*", "/"))
                .filter(key ->
                        key.compareTo(query.getOrDefault("continuation-token", query.getOrDefault("start-after", "")))
                                > 0)
                .distinct()
                .toList();
        StringBuilder xml = new StringBuilder(text("IsTruncated", Boolean.toString(rest.size() > pageEntries)));
        for (String key : rest.subList(0, Math.min(pageEntries, rest.size()))) {
            boolean isFolder = key.endsWith("/") && !key.equals(prefix);
            xml.append(element(isFolder ? "CommonPrefixes" : "Contents", text(isFolder ? "Prefix" : "Key", key)));
        }
        xml.append(rest.size() > pageEntries ? text("NextContinuationToken", rest.get(pageEntries - 1)) : "");
        return new Reply(200, element("ListBucketResult", xml));
    }

    private static String text(String name, String text) {
        return element(name, text.replace("&", "&amp;").replace("<", "&lt;"));
    }

    private static String element(String name, CharSequence xml) {
        return "<" + name + ">" + xml + "</" + name + ">";
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        earlierProperties.forEach((name, value) -> System.getProperties().compute(name, (key, ours) -> value));
    }

    private static final class Reply {
        final int status;
        final byte[] body;

        Reply(int status, byte[] body) {
            this.status = status;
            this.body = body;
        }

        Reply(int status, String body) {
            this(status, body.getBytes(UTF_8));
        }

        static Reply error(int status, String code) {
            return new Reply(status, element("Error", text("Code", code)));
        }

        void send(HttpExchange exchange) throws IOException {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            boolean hasBody = body.length > 0 && !exchange.getRequestMethod().equals("HEAD");
            exchange.getResponseHeaders().set("Content-Length", Integer.toString(body.length));
            exchange.sendResponseHeaders(status, hasBody ? body.length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(body);
            }
            exchange.close();
        }
    }
}
