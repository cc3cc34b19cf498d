package org.flotilladb.proto.netty.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.resolver.AddressResolver;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class BackgroundNameResolverTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final AtomicInteger lookups = new AtomicInteger();
    private final BlockingQueue<String> asked = new LinkedBlockingQueue<>();
    private final CompletableFuture<InetAddress[]> answer = new CompletableFuture<>();
    private final AddressResolver<InetSocketAddress> resolver = new BackgroundNameResolver(host -> {
                lookups.incrementAndGet();
                asked.add(host);
                return answer.join();
            })
            .newResolver(channel.eventLoop());

    @Test
    void silentNameServerFailsAttemptsWithoutBlocking() throws Exception {
        channel.freezeTime();
        Future<InetSocketAddress> first = resolve("db1");
        Future<InetSocketAddress> second = resolve("db1");
        assertEquals("db1", asked.take());
        assertFalse(first.isDone());
        channel.advanceTimeBy(2, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
        assertInstanceOf(BackgroundNameResolver.NoAnswerException.class, first.cause());
        assertInstanceOf(BackgroundNameResolver.NoAnswerException.class, second.cause());
        assertEquals(1, lookups.get(), "both attempts share one look-up");
        answer.complete(new InetAddress[0]);
    }

    @Test
    void addressesNeedNoLookup() throws Exception {
        assertEquals(
                InetAddress.getByName("127.0.0.1"),
                resolve("127.0.0.1").getNow().getAddress());
        assertEquals(InetAddress.getByName("::1"), resolve("::1").getNow().getAddress());
        assertEquals(0, lookups.get());
    }

    @Test
    void unknownHostFails() throws Exception {
        answer.completeExceptionally(new IllegalStateException("the test needs no answer"));
        AddressResolver<InetSocketAddress> unknown = new BackgroundNameResolver(host -> {
                    throw new UnknownHostException(host);
                })
                .newResolver(channel.eventLoop());
        Future<InetSocketAddress> result = unknown.resolve(InetSocketAddress.createUnresolved("nowhere", 1));
        while (!result.isDone()) {
            channel.runPendingTasks();
        }
        assertEquals("nowhere", result.cause().getMessage());
    }

    private Future<InetSocketAddress> resolve(String host) {
        return resolver.resolve(InetSocketAddress.createUnresolved(host, 7411));
    }
}
