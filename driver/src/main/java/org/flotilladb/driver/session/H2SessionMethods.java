package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.function.Function;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.proto.OpenedSession;
import org.h2.api.JavaObjectSerializer;
import org.h2.command.CommandInterface;
import org.h2.engine.CastDataProvider;
import org.h2.engine.IsolationLevel;
import org.h2.engine.Mode;
import org.h2.engine.Session;
import org.h2.jdbc.meta.DatabaseMeta;
import org.h2.message.DbException;
import org.h2.message.Trace;
import org.h2.message.TraceSystem;
import org.h2.store.DataHandler;
import org.h2.util.DateTimeUtils;
import org.h2.util.JdbcUtils;
import org.h2.util.NetworkConnectionInfo;
import org.h2.util.StringUtils;
import org.h2.util.TimeZoneProvider;
import org.h2.value.ValueLob;
import org.h2.value.ValueTimestampTimeZone;

/** The methods of H2's {@link Session}, see {@link ForwardingSessions}. They answer from what the node has last reported. */
public final class H2SessionMethods implements CastDataProvider {

    private static final Trace TRACE = new TraceSystem(null).getTrace(Trace.JDBC);

    /** Another client may have written bytes that run code when they are deserialized. */
    private static final JavaObjectSerializer ONLY_SERIALIZES = new JavaObjectSerializer() {
        @Override
        public byte[] serialize(Object object) {
            return JdbcUtils.serialize(object, null);
        }

        @Override
        public Object deserialize(byte[] bytes) throws SQLException {
            throw ClusterSettings.javaNotAllowed("Deserialization of JAVA_OBJECT");
        }
    };

    private final SessionLink link;
    private final Function<String, CommandInterface> commands;
    private TimeZoneProvider zone = DateTimeUtils.getTimeZone();
    private Mode mode = Mode.getRegular();

    H2SessionMethods(SessionLink link, Function<String, CommandInterface> commands) {
        this.link = link;
        this.commands = commands;
    }

    public CommandInterface prepareCommand(String sql) {
        return commands.apply(sql);
    }

    public boolean isClosed() {
        return link.isClosed();
    }

    public void close() {
        link.close();
    }

    public boolean hasPendingTransaction() {
        // The node rolls back when the session closes.
        return false;
    }

    public void cancel() {
        // The thread that waits for the node notices a cancellation itself.
    }

    public boolean getAutoCommit() {
        return link.autoCommit();
    }

    public void setAutoCommit(boolean autoCommit) {
        link.setAutoCommit(autoCommit);
    }

    public IsolationLevel getIsolationLevel() {
        return IsolationLevel.fromJdbc(link.isolation());
    }

    public void setIsolationLevel(IsolationLevel level) {
        link.setIsolation(level.getJdbc());
    }

    public String getCurrentSchemaName() {
        return link.snapshot().getSchema();
    }

    public void setCurrentSchemaName(String schema) {
        prepareCommand("SET SCHEMA " + StringUtils.quoteIdentifier(schema)).executeUpdate(null);
    }

    public Session.StaticSettings getStaticSettings() {
        OpenedSession opened = link.opened();
        return new Session.StaticSettings(
                opened.getNamesToUpper(), opened.getNamesToLower(), opened.getNamesIgnoreCase());
    }

    public Session.DynamicSettings getDynamicSettings() {
        return new Session.DynamicSettings(getMode(), currentTimeZone());
    }

    @Override
    public Mode getMode() {
        String name = link.snapshot().getMode();
        mode = mode.getName().equals(name) ? mode : Mode.getInstance(name);
        return mode;
    }

    @Override
    public TimeZoneProvider currentTimeZone() {
        String id = link.snapshot().getTimeZone();
        zone = zone.getId().equals(id) ? zone : TimeZoneProvider.ofId(id);
        return zone;
    }

    @Override
    public ValueTimestampTimeZone currentTimestamp() {
        return DateTimeUtils.currentTimestamp(currentTimeZone());
    }

    @Override
    public boolean zeroBasedEnums() {
        return link.opened().getZeroBasedEnums();
    }

    @Override
    @SuppressWarnings("NullAway") // H2 takes null for the serialization of Java.
    public JavaObjectSerializer getJavaObjectSerializer() {
        return link.opened().getAllowsJava() ? null : ONLY_SERIALIZES;
    }

    public DataHandler getDataHandler() {
        return LobValues.handler();
    }

    public ValueLob addTemporaryLob(ValueLob lob) {
        return lob;
    }

    public Trace getTrace() {
        return TRACE;
    }

    public boolean isRemote() {
        return true;
    }

    public ArrayList<String> getClusterServers() {
        return new ArrayList<>();
    }

    public void setNetworkConnectionInfo(NetworkConnectionInfo info) {
        // Only H2's server calls this.
    }

    public boolean isOldInformationSchema() {
        return false;
    }

    public DatabaseMeta getDatabaseMeta() {
        throw DbException.getInternalError("the node answers all calls of the metadata");
    }
}
