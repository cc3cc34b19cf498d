package org.flotilladb.proto.netty.socket;

import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Workers;

/**
 * Looks up host names on threads of its own. The JDK blocks the calling thread for as long as a name server is silent, which may be many
 * seconds. Each attempt to connect looks up the name again, so a node may change its address. Safe for use by many threads.
 */
public final class BackgroundNameResolver extends AddressResolverGroup<InetSocketAddress> {
    /** The system's look-up of a name. */
    @FunctionalInterface
    public interface Lookup {
        InetAddress[] find(String host) throws UnknownHostException;
    }

    private static final int MAX_THREADS = 4;

    /** Shorter than the time for a whole attempt to connect. */
    private static final long TIMEOUT_MS = 2000;

    private final Lookup lookup;
    private final Workers threads = new Workers("flotilla-names", MAX_THREADS).shared();
    /** The attempts that wait for the address of a host. Guarded by this. */
    private final Map<String, List<Promise<List<InetAddress>>>> waiting = new HashMap<>();

    public BackgroundNameResolver(Lookup lookup) {
        this.lookup = lookup;
    }

    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
        return new InetNameResolver(executor) {
            @Override
            protected void doResolve(String host, Promise<InetAddress> promise) {
                Promise<List<InetAddress>> all = executor.newPromise();
                all.addListener(done -> {
                    if (done.isSuccess()) {
                        promise.trySuccess(all.getNow().get(0));
                    } else {
                        promise.tryFailure(done.cause());
                    }
                });
                doResolveAll(host, all);
            }

            @Override
            protected void doResolveAll(String host, Promise<List<InetAddress>> promise) {
                InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
                if (literal != null) {
                    promise.trySuccess(List.of(literal));
                    return;
                }
                executor()
                        .schedule(
                                () -> promise.tryFailure(new NoAnswerException(host)),
                                TIMEOUT_MS,
                                TimeUnit.MILLISECONDS);
                find(host, promise);
            }
        }.asAddressResolver();
    }

    /** Attempts for the same host share one look-up, so that a silent name server does not occupy all threads. */
    private void find(String host, Promise<List<InetAddress>> promise) {
        synchronized (this) {
            List<Promise<List<InetAddress>>> others = waiting.get(host);
            if (others != null) {
                others.removeIf(Promise::isDone);
                others.add(promise);
                return;
            }
            List<Promise<List<InetAddress>>> first = new ArrayList<>(List.of(promise));
            // In this order, a host is never listed without a look-up.
            threads.persist(0, () -> lookUp(host));
            waiting.put(host, first);
        }
    }

    private void lookUp(String host) {
        List<InetAddress> found = null;
        UnknownHostException failure = null;
        try {
            found = Arrays.asList(lookup.find(host));
        } catch (UnknownHostException e) {
            failure = e;
        } finally {
            complete(host, found, failure == null ? new UnknownHostException(host) : failure);
        }
    }

    private void complete(String host, List<InetAddress> found, UnknownHostException failure) {
        List<Promise<List<InetAddress>>> all;
        synchronized (this) {
            all = waiting.containsKey(host) ? waiting.remove(host) : List.of();
        }
        for (Promise<List<InetAddress>> promise : all) {
            if (found != null) {
                promise.trySuccess(found);
            } else {
                promise.tryFailure(failure);
            }
        }
    }

    /** The name server is silent. */
    public static final class NoAnswerException extends UnknownHostException {
        private static final long serialVersionUID = 1L;

        NoAnswerException(String host) {
            super("the name server has not answered for " + host + " within " + TIMEOUT_MS + " ms");
        }
    }
}
