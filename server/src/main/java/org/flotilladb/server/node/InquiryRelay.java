package org.flotilladb.server.node;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.InquiryRequest;
import org.flotilladb.proto.InquiryResponse;
import org.flotilladb.proto.InstanceAnswer;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.runtime.Scheduler;

/**
 * Passes the questions of instances to those that listen at this node, and their answers back. See docs/internals/monitoring.md. Any thread may
 * call it, and all its work runs on one scheduler thread.
 */
final class InquiryRelay {
    /** A listener asks again at this interval, which shows that it lives. */
    private static final long HOLD_NS = 10_000_000_000L;

    private static final long ANSWER_NS = 2_000_000_000L;
    private static final int MAX_LISTENERS = 10_000;
    private static final int MAX_QUESTIONS = 64;
    private static final int MAX_QUESTION_BYTES = 4096;
    private static final int MAX_NAME_CHARS = 200;

    /** Half a frame. Further answers count as missing. */
    private static final int MAX_ANSWERS_BYTES = 32 << 20;

    private record ListenerKey(ByteString database, long instance) {}

    private static final class Listener {
        final long instance;
        final ArrayDeque<Question> questions = new ArrayDeque<>();
        String name = "";
        Object connection = "";

        /** Its request that waits for a question, or null. */
        Responder waiting;

        /** Whether it has missed a question since its last request. Others then do not wait for it. */
        boolean isSilent;

        Scheduler.Cancellable timer = () -> {};

        Listener(long instance) {
            this.instance = instance;
        }
    }

    private static final class Question {
        final long number;
        final ByteString text;
        final Responder asker;
        final Set<Listener> open = new HashSet<>();
        final InquiryResponse.Builder answers = InquiryResponse.newBuilder();
        long answersBytes;
        Scheduler.Cancellable timer = () -> {};

        Question(long number, ByteString text, Responder asker) {
            this.number = number;
            this.text = text;
            this.asker = asker;
        }
    }

    private final Scheduler thread;
    private final Map<ListenerKey, Listener> listeners = new HashMap<>();
    private long lastQuestion;

    /** @param thread runs one task at a time */
    InquiryRelay(Scheduler thread) {
        this.thread = thread;
    }

    /** @param connection identifies the sender for {@link #closed} */
    void receive(InquiryRequest request, Object connection, Responder responder) {
        thread.execute(() -> {
            ListenerKey key = new ListenerKey(request.getDatabase(), request.getInstance());
            if (request.getDatabase().size() + request.getQuestion().size() > MAX_QUESTION_BYTES) {
                refuse(responder, "the question is too long");
            } else if (request.hasListen()) {
                listen(key, request, connection, responder);
            } else if (request.hasQuestion()) {
                ask(key, request.getQuestion(), responder);
            } else {
                remove(key);
                respond(responder, InquiryResponse.newBuilder());
            }
        });
    }

    void closed(Object connection) {
        thread.execute(() -> List.copyOf(listeners.keySet()).stream()
                .filter(key -> listeners.get(key).connection.equals(connection))
                .forEach(this::remove));
    }

    private void listen(ListenerKey key, InquiryRequest request, Object connection, Responder responder) {
        if (listeners.size() >= MAX_LISTENERS && !listeners.containsKey(key)) {
            refuse(responder, "too many instances listen at this node");
            return;
        }
        Listener listener = listeners.computeIfAbsent(key, absent -> new Listener(key.instance));
        release(listener, InquiryResponse.newBuilder());
        String name = request.getListen().getName();
        listener.name = name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
        listener.connection = connection;
        listener.isSilent = false;
        Question asked = listener.questions.peek();
        if (asked != null && asked.number == request.getListen().getAnswered()) {
            answered(asked, listener, request.getListen().getAnswer());
        }
        listener.waiting = responder;
        listener.timer.cancel();
        listener.timer = thread.schedule(HOLD_NS, () -> {
            release(listener, InquiryResponse.newBuilder());
            listener.timer = thread.schedule(HOLD_NS, () -> remove(key));
        });
        deliver(listener);
    }

    private void ask(ListenerKey from, ByteString text, Responder asker) {
        Question question = new Question(++lastQuestion, text, asker);
        listeners.forEach((key, listener) -> {
            if (!key.database.equals(from.database) || key.equals(from)) {
                return;
            }
            if (listener.isSilent || listener.questions.size() >= MAX_QUESTIONS) {
                note(question, listener, ByteString.EMPTY);
            } else {
                question.open.add(listener);
                listener.questions.add(question);
                deliver(listener);
            }
        });
        question.timer = thread.schedule(
                ANSWER_NS,
                () -> List.copyOf(question.open).forEach(listener -> {
                    listener.isSilent = true;
                    answered(question, listener, ByteString.EMPTY);
                }));
        finishIfAnswered(question);
    }

    private static void deliver(Listener listener) {
        Question next = listener.questions.peek();
        if (next != null) {
            release(
                    listener,
                    InquiryResponse.newBuilder().setQuestionNumber(next.number).setQuestion(next.text));
        }
    }

    private static void release(Listener listener, InquiryResponse.Builder response) {
        Responder waiting = listener.waiting;
        listener.waiting = null;
        if (waiting != null) {
            respond(waiting, response);
        }
    }

    private static void answered(Question question, Listener listener, ByteString answer) {
        note(question, listener, answer);
        listener.questions.remove(question);
        question.open.remove(listener);
        finishIfAnswered(question);
    }

    private static void note(Question question, Listener listener, ByteString answer) {
        boolean fits = question.answersBytes + answer.size() <= MAX_ANSWERS_BYTES;
        question.answersBytes += fits ? answer.size() : 0;
        question.answers.addAnswers(InstanceAnswer.newBuilder()
                .setInstance(listener.instance)
                .setName(listener.name)
                .setAnswer(fits ? answer : ByteString.EMPTY));
    }

    private static void finishIfAnswered(Question question) {
        if (question.open.isEmpty()) {
            question.timer.cancel();
            respond(question.asker, question.answers);
        }
    }

    private void remove(ListenerKey key) {
        Listener listener = listeners.remove(key);
        if (listener != null) {
            listener.timer.cancel();
            release(listener, InquiryResponse.newBuilder());
            for (Question question : listener.questions) {
                question.open.remove(listener);
                finishIfAnswered(question);
            }
        }
    }

    private static void respond(Responder to, InquiryResponse.Builder response) {
        to.respond(Envelope.newBuilder()
                .setPlacementResponse(PlacementResponse.newBuilder().setInquiry(response))
                .build());
    }

    private static void refuse(Responder to, String why) {
        PlacementError.Builder error =
                PlacementError.newBuilder().setMessage(why).setRefused(true);
        to.respond(Envelope.newBuilder()
                .setPlacementResponse(PlacementResponse.newBuilder().setError(error))
                .build());
    }
}
