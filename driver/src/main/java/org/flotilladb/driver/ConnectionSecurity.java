package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Locale;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.tls.CertificateException;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TlsCertificates;

/** Reads the certificates and the user of a URL. */
final class ConnectionSecurity {
    private ConnectionSecurity() {}

    /** Whether the connections of this URL are encrypted and need a login. */
    static boolean isEncrypted(JdbcUrl url) {
        return url.kind() == JdbcUrl.Kind.CLUSTER
                && !(url.text(UrlSetting.CERTS).isEmpty()
                        && url.text(UrlSetting.CA).isEmpty());
    }

    /** Whether the certificate of the client proves its user, in place of a password. */
    static boolean isByCertificate(JdbcUrl url) {
        return isEncrypted(url) && url.text(UrlSetting.PASSWORD).isEmpty();
    }

    /** The user in upper case, as H2 stores it. */
    static String user(JdbcUrl url) {
        return url.text(UrlSetting.USER).toUpperCase(Locale.ROOT);
    }

    /** @throws SQLException if a file is missing or invalid */
    static ClientSecurity of(JdbcUrl url) throws SQLException {
        if (!isEncrypted(url)) {
            return ClientSecurity.NONE;
        }
        String directory = url.text(UrlSetting.CERTS);
        String authority = url.text(UrlSetting.CA);
        if (!directory.isEmpty() && !authority.isEmpty()) {
            throw UrlSettings.error("CERTS and CA exclude each other: the directory of CERTS contains ca.crt.");
        }
        String password = url.text(UrlSetting.PASSWORD);
        String user = user(url);
        if (directory.isEmpty() && (user.isEmpty() || password.isEmpty())) {
            throw new SQLException(
                    "The cluster requires a login: set USER and PASSWORD, or CERTS=DIR with a client certificate.",
                    "28000",
                    28000);
        }
        try {
            CertificateFiles files = directory.isEmpty()
                    ? CertificateFiles.ofAuthority(Path.of(authority))
                    : CertificateFiles.ofClient(Path.of(directory));
            return new ClientSecurity(
                    new TlsCertificates(files, url.hosts()),
                    new LoginCredentials(url.name(), user, password, DatabaseUsers.passwordHash(user, password)));
        } catch (CertificateException e) {
            throw UrlSettings.error(e.getMessage());
        }
    }
}
