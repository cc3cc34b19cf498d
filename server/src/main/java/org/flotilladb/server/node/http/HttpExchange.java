package org.flotilladb.server.node.http;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One connection of an {@link HttpPort}. It reads one request and writes its response, each within a time limit. Runs on the thread of the port. */
final class HttpExchange extends SimpleChannelInboundHandler<HttpObject> {
    static final int MAX_BODY_BYTES = 1 << 20;
    private static final int MAX_LINE_BYTES = 4 << 10;

    /** Browsers send the cookies of all other programs on the same host. */
    private static final int MAX_HEADER_BYTES = 32 << 10;

    private static final long READ_LIMIT_MS = 10_000;
    private static final long WRITE_LIMIT_MS = 30_000;

    private enum Phase {
        READING,
        /** The request is complete, and its response is being computed. */
        WAITING,
        /** The response is being written. The port discards what else the client sends. */
        WRITING
    }

    private final Channel connection;
    private final OpenExchanges open;
    private final Function<WebRequest, CompletableFuture<WebResponse>> responder;

    private Phase phase = Phase.READING;
    private @Nullable HttpRequest head;
    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    private long heldBytes;
    private Future<?> timeLimit = new CompletableFuture<>();

    HttpExchange(
            Channel connection, OpenExchanges open, Function<WebRequest, CompletableFuture<WebResponse>> responder) {
        this.connection = connection;
        this.open = open;
        this.responder = responder;
    }

    void begin() {
        HttpDecoderConfig limits =
                new HttpDecoderConfig().setMaxInitialLineLength(MAX_LINE_BYTES).setMaxHeaderSize(MAX_HEADER_BYTES);
        connection.pipeline().addLast(new HttpRequestDecoder(limits), new HttpResponseEncoder(), this);
        open.add(this);
        abortAfter(READ_LIMIT_MS);
        connection.closeFuture().addListener(closed -> {
            open.remove(this);
            timeLimit.cancel(false);
        });
    }

    boolean awaitsResponse() {
        return phase == Phase.WAITING;
    }

    /** The size of the request, and then that of the response. */
    long heldBytes() {
        return heldBytes;
    }

    /** Closes the socket itself. TLS would first wait until the client has read the rest. */
    void abort() {
        ChannelHandlerContext first = connection.pipeline().firstContext();
        if (first != null) {
            first.close();
        }
    }

    private void abortAfter(long limitMs) {
        timeLimit.cancel(false);
        timeLimit = connection.eventLoop().schedule(this::abort, limitMs, TimeUnit.MILLISECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (phase != Phase.READING) {
            return;
        }
        if (part.decoderResult().isFailure()) {
            refuse(
                    part.decoderResult().cause() instanceof TooLongFrameException
                            ? WebResponse.text(
                                    431,
                                    "The first line of the request is above 4 KiB, or its headers are above 32 KiB.")
                            : WebResponse.text(400, "The request is not valid HTTP."));
        } else if (part instanceof HttpRequest request) {
            head = request;
            if (fits(HttpUtil.getContentLength(request, 0L)) && HttpUtil.is100ContinueExpected(request)) {
                context.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
            }
        } else if (part instanceof HttpContent content
                && fits((long) body.size() + content.content().readableBytes())) {
            body.writeBytes(ByteBufUtil.getBytes(content.content()));
            hold(body.size());
            if (part instanceof LastHttpContent) {
                dispatch(Objects.requireNonNull(head));
            }
        }
    }

    private boolean fits(long bodyBytes) {
        if (bodyBytes > MAX_BODY_BYTES) {
            refuse(WebResponse.text(413, "The request is larger than 1 MiB: run long scripts with ./flotilla shell."));
        }
        return phase == Phase.READING;
    }

    private void hold(long sizeBytes) {
        heldBytes = sizeBytes;
        open.hasGrown(this);
    }

    private void dispatch(HttpRequest request) {
        String path;
        try {
            // No page reads the query, and monitors do not always encode theirs.
            path = Objects.requireNonNullElse(
                    URI.create(request.uri().split("\\?", 2)[0]).getPath(), "");
        } catch (IllegalArgumentException e) {
            refuse(WebResponse.text(400, "The path of the request is not valid."));
            return;
        }
        phase = Phase.WAITING;
        timeLimit.cancel(false);
        SslHandler tls = connection.pipeline().get(SslHandler.class);
        X509Certificate certificate =
                tls == null ? null : (X509Certificate) tls.engine().getSession().getLocalCertificates()[0];
        var unused = responder
                .apply(new WebRequest(
                        request.method().name(),
                        path,
                        name -> request.headers().get(name, ""),
                        body.toByteArray(),
                        certificate))
                .exceptionally(failure -> WebResponse.text(500, String.valueOf(failure.getMessage())))
                .thenAcceptAsync(response -> write(response, connection::close), connection.eventLoop());
        body = new ByteArrayOutputStream(0);
    }

    /** The client may still be sending. If the port closed the connection now, the client could lose the response. */
    private void refuse(WebResponse why) {
        body = new ByteArrayOutputStream(0);
        write(why, ((SocketChannel) connection)::shutdownOutput);
    }

    private void write(WebResponse response, Runnable then) {
        phase = Phase.WRITING;
        if (!connection.isActive()) {
            return;
        }
        abortAfter(WRITE_LIMIT_MS);
        hold(response.body().length);
        boolean hasBody = head == null || !head.method().equals(HttpMethod.HEAD);
        FullHttpResponse whole = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(response.status()),
                hasBody ? Unpooled.wrappedBuffer(response.body()) : Unpooled.EMPTY_BUFFER);
        response.headers().forEach(whole.headers()::set);
        whole.headers()
                .set("Content-Length", response.body().length)
                .set("Cache-Control", "no-store")
                .set("Connection", "close");
        connection.writeAndFlush(whole).addListener(written -> then.run());
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent
                && (phase == Phase.READING || ((SocketChannel) connection).isOutputShutdown())) {
            abort();
        }
    }

    /** A client that resets its connection or fails its handshake is not worth a line in the log. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        abort();
    }
}
