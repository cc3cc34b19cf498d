package org.flotilladb.engine.internal.session;

import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.engine.MovableSession.KeptState;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.codec.TypedValues;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.sequence.CurrentValues;
import org.flotilladb.engine.internal.sequence.SequenceBlocks;
import org.flotilladb.engine.keyspace.Staleness;
import org.h2.engine.SessionLocal;
import org.h2.util.TimeZoneProvider;
import org.h2.value.Value;
import org.h2.value.ValueLob;

/** Copies the settings of a session when it moves to another mirror, or to another process. Stateless. */
final class SessionSettings {
    /** The client receives the state again whenever it has changed. */
    private static final int MAX_KEPT_BYTES = 64 << 10;

    private SessionSettings() {}

    static void copy(SessionLocal from, SessionLocal to, SequenceBlocks sequences) {
        to.setAutoCommit(from.getAutoCommit());
        H2Sessions.setEndsWithTransaction(to, H2Sessions.endsWithTransaction(from));
        to.setIsolationLevel(from.getIsolationLevel());
        to.setLockTimeout(from.getLockTimeout());
        to.setQueryTimeout(from.getQueryTimeout());
        to.setTimeZone(from.currentTimeZone());
        to.setNonKeywords(from.getNonKeywords());
        to.setVariableBinary(from.isVariableBinary());
        to.setLazyQueryExecution(from.isLazyQueryExecution());
        to.setTruncateLargeLength(from.isTruncateLargeLength());
        for (String variable : from.getVariableNames()) {
            to.setVariable(variable, from.getVariable(variable));
        }
        if (to.getDatabase().findSchema(from.getCurrentSchemaName()) != null) {
            to.setCurrentSchemaName(from.getCurrentSchemaName());
        }
        to.setSchemaSearchPath(from.getSchemaSearchPath());
        to.setLastIdentity(from.getLastIdentity());
        H2Sessions.shareRandom(from, to);
        CurrentValues.copy(from, to, sequences);
    }

    /** Omits autocommit and the isolation level, which JDBC sets. */
    static KeptState keep(SessionLocal from, Staleness staleness, NamedStatements named) {
        byte[] none = new byte[0];
        if (!from.getLocalTempTables().isEmpty()) {
            return new KeptState(none, none, "temporary tables");
        }
        RowWriter out = new RowWriter();
        out.number(from.getLockTimeout());
        out.number(from.getQueryTimeout());
        out.number(staleness.maxAgeNs());
        out.text(from.currentTimeZone().getId());
        out.block(from.getNonKeywords() == null ? none : from.getNonKeywords().toByteArray());
        out.write(from.isVariableBinary() ? 1 : 0);
        out.write(from.isLazyQueryExecution() ? 1 : 0);
        out.write(from.isTruncateLargeLength() ? 1 : 0);
        out.text(from.getCurrentSchemaName());
        writeTexts(out, from.getSchemaSearchPath() == null ? List.of() : List.of(from.getSchemaSearchPath()));
        List<String> variables = List.of(from.getVariableNames());
        writeTexts(out, variables);
        for (String name : variables) {
            Value value = from.getVariable(name);
            if ((value instanceof ValueLob lob ? lob.octetLength() : value.getMemory()) + out.size() > MAX_KEPT_BYTES) {
                return new KeptState(none, none, "large variables");
            }
            TypedValues.write(out, value, null);
        }
        writeTexts(out, named.texts());
        RowWriter counters = new RowWriter();
        CurrentValues.write(from, counters);
        return out.size() > MAX_KEPT_BYTES
                ? new KeptState(none, none, "many named statements")
                : new KeptState(out.toBytes(), counters.toBytes(), "");
    }

    /** Returns the texts that prepare the named statements. */
    static List<String> restore(KeptState state, SessionLocal to, Staleness staleness, SequenceBlocks sequences) {
        RowReader in = new RowReader(state.settings());
        to.setLockTimeout((int) in.number());
        to.setQueryTimeout((int) in.number());
        staleness.allow(in.number(), System.nanoTime());
        to.setTimeZone(TimeZoneProvider.ofId(in.text()));
        BitSet nonKeywords = BitSet.valueOf(in.block());
        to.setNonKeywords(nonKeywords.isEmpty() ? null : nonKeywords);
        to.setVariableBinary(in.next() != 0);
        to.setLazyQueryExecution(in.next() != 0);
        to.setTruncateLargeLength(in.next() != 0);
        String schema = in.text();
        if (to.getDatabase().findSchema(schema) != null) {
            to.setCurrentSchemaName(schema);
        }
        List<String> path = readTexts(in);
        to.setSchemaSearchPath(path.isEmpty() ? null : path.toArray(String[]::new));
        readTexts(in).forEach(name -> to.setVariable(name, TypedValues.read(in, to, null)));
        if (state.counters().length > 0) {
            CurrentValues.read(new RowReader(state.counters()), to, sequences);
        }
        return readTexts(in);
    }

    private static void writeTexts(RowWriter out, Collection<String> texts) {
        out.number(texts.size());
        texts.forEach(out::text);
    }

    private static List<String> readTexts(RowReader in) {
        return Stream.generate(in::text).limit(in.count()).toList();
    }
}
