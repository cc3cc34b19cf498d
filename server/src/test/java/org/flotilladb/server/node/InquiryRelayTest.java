package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.flotilladb.proto.InquiryRequest;
import org.flotilladb.proto.InquiryResponse;
import org.flotilladb.proto.ListenRequest;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.Scheduler.Cancellable;
import org.junit.jupiter.api.Test;

class InquiryRelayTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final ManualScheduler time = new ManualScheduler();
    private final InquiryRelay relay = new InquiryRelay(time);

    private static final class ManualScheduler implements Scheduler {
        private final Map<Runnable, Long> due = new LinkedHashMap<>();
        private long nowNs;

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            due.put(task, nowNs + delayNs);
            return () -> due.remove(task);
        }

        void advance(long ns) {
            nowNs += ns;
            List.copyOf(due.keySet()).stream()
                    .filter(task -> due.get(task) <= nowNs)
                    .forEach(task -> {
                        due.remove(task);
                        task.run();
                    });
        }
    }

    private CompletableFuture<InquiryResponse> send(String database, long instance, InquiryRequest.Builder request) {
        CompletableFuture<InquiryResponse> response = new CompletableFuture<>();
        relay.receive(
                request.setDatabase(ByteString.copyFromUtf8(database))
                        .setInstance(instance)
                        .build(),
                "connection " + instance,
                envelope -> assertTrue(
                        response.complete(envelope.getPlacementResponse().getInquiry())));
        return response;
    }

    private CompletableFuture<InquiryResponse> listen(String database, long instance, long answered) {
        ListenRequest.Builder listen = ListenRequest.newBuilder()
                .setName("i" + instance)
                .setAnswered(answered)
                .setAnswer(ByteString.copyFromUtf8("a" + answered));
        return send(database, instance, InquiryRequest.newBuilder().setListen(listen));
    }

    private CompletableFuture<String> ask() {
        return send("db", 1, InquiryRequest.newBuilder().setQuestion(ByteString.copyFromUtf8("q")))
                .thenApply(response -> response.getAnswersList().stream()
                        .map(each -> each.getName() + "=" + each.getAnswer().toStringUtf8())
                        .collect(Collectors.joining(" ")));
    }

    @Test
    void questionsReachOtherInstancesOfSameDatabaseInTurn() {
        CompletableFuture<InquiryResponse> own = listen("db", 1, 0);
        CompletableFuture<InquiryResponse> foreign = listen("other", 2, 0);
        CompletableFuture<InquiryResponse> first = listen("db", 3, 0);
        List<CompletableFuture<String>> asked = List.of(ask(), ask());
        CompletableFuture<InquiryResponse> second =
                listen("db", 3, first.getNow(null).getQuestionNumber());
        assertFalse(listen("db", 3, second.getNow(null).getQuestionNumber()).isDone());
        assertEquals(
                List.of("i3=a1", "i3=a2"),
                asked.stream().map(each -> each.getNow(null)).toList());
        assertFalse(own.isDone() || foreign.isDone());
    }

    @Test
    void silentInstanceIsReportedDelaysOnlyOneQuestionAndIsForgotten() {
        assertFalse(listen("db", 2, 0).isDone());
        CompletableFuture<String> asked = ask();
        assertFalse(asked.isDone());
        time.advance(2 * SECOND_NS);
        assertEquals("i2=", asked.getNow(null));
        assertEquals("i2=", ask().getNow(null));
        time.advance(10 * SECOND_NS);
        time.advance(10 * SECOND_NS);
        assertEquals("", ask().getNow(null));
    }

    @Test
    void closedConnectionEndsWaitForItsInstance() {
        assertFalse(listen("db", 2, 0).isDone());
        CompletableFuture<String> asked = ask();
        relay.closed("connection 2");
        assertEquals("", asked.getNow(null));
    }
}
