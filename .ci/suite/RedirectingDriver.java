package suite;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends each jdbc:h2: URL to the database that the property suite.url names, where %s stands for the name.
 * The run on H2 uses it, too, so both runs have the same settings and no files of H2.
 */
public final class RedirectingDriver extends org.h2.Driver {
    private static final String TARGET = System.getProperty("suite.url");
    private static final AtomicInteger FLOTILLA_CONNECTIONS = new AtomicInteger();

    static void replaceDriverOfH2() throws SQLException {
        org.h2.Driver.unload();
        DriverManager.registerDriver(new RedirectingDriver());
    }

    static int flotillaConnections() {
        return FLOTILLA_CONNECTIONS.get();
    }

    @Override
    public Connection connect(String url, Properties info) throws SQLException {
        if (!acceptsURL(url)) {
            return null;
        }
        String target = redirect(url);
        if (target.startsWith("jdbc:h2:")) {
            return super.connect(target, info);
        }
        Connection connection = DriverManager.getConnection(target, info);
        FLOTILLA_CONNECTIONS.incrementAndGet();
        return connection;
    }

    private static String redirect(String url) {
        String place = url.split(";")[0];
        String settings = url.substring(place.length());
        if (place.startsWith("jdbc:h2:mem:")) {
            return TARGET.formatted(place.substring("jdbc:h2:mem:".length())) + settings;
        }
        // The tests expect that a file outlasts its connections. AUTO_SERVER is only for files.
        return TARGET.formatted(place.replaceAll(".*/|\\W", "")) + settings.replace(";AUTO_SERVER=TRUE", "") + ";DB_CLOSE_DELAY=-1";
    }
}
