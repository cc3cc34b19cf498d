package org.flotilladb;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.Properties;
import java.util.logging.Logger;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.DialectRegistration;
import org.flotilladb.driver.jdbc.DriverVersion;

/** The JDBC driver. It registers itself with {@link DriverManager} when the class is loaded. */
public final class Driver implements java.sql.Driver {
    static {
        try {
            DriverManager.registerDriver(new Driver(), DatabaseAccess::driverDeregistered);
        } catch (SQLException e) {
            throw new ExceptionInInitializerError(e);
        }
        DialectRegistration.register();
    }

    @Override
    public Connection connect(String url, Properties info) throws SQLException {
        if (!acceptsURL(url)) {
            return null;
        }
        try {
            // A SQL tool loads only the jars that its user names.
            Class.forName("org.slf4j.LoggerFactory", false, Driver.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new SQLException(
                    "The driver needs the jar of org.slf4j:slf4j-api: add it beside that of Flotilla.", "08001", e);
        }
        return DatabaseAccess.connect(url, info);
    }

    @Override
    public boolean acceptsURL(String url) throws SQLException {
        if (url == null) {
            throw new SQLException("The URL is null: write jdbc:flotilla:...", "08001", 90046);
        }
        return DatabaseAccess.accepts(url);
    }

    @Override
    public DriverPropertyInfo[] getPropertyInfo(String url, Properties info) {
        return DatabaseAccess.propertyInfo(url, info);
    }

    @Override
    public int getMajorVersion() {
        return DriverVersion.MAJOR;
    }

    @Override
    public int getMinorVersion() {
        return DriverVersion.MINOR;
    }

    @Override
    public boolean jdbcCompliant() {
        return false;
    }

    @Override
    public Logger getParentLogger() {
        return Logger.getLogger("org.flotilladb");
    }
}
