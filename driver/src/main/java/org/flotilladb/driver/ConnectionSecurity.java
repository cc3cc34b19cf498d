package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Locale;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.proto.login.AccountSecret;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.login.LoopbackCredentials;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.tls.CertificateException;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TlsCertificates;

/** Reads the certificates, the user and the address map of a URL. */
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
            return ClientSecurity.withoutTls(onLoopback(url), url.addressMap());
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
            return new ClientSecurity(
                    new TlsCertificates(files(url), url.advertisedHosts()),
                    new LoginCredentials(url.name(), user, password, DatabaseUsers.passwordHash(user, password)),
                    null,
                    url.addressMap());
        } catch (CertificateException e) {
            throw UrlSettings.error(e.getMessage());
        }
    }

    private static LoopbackCredentials onLoopback(JdbcUrl url) {
        String password = url.text(UrlSetting.PASSWORD);
        byte[] hash = DatabaseUsers.passwordHash(user(url), password);
        return LoopbackCredentials.ofClient(
                AccountSecret.of(url.text(UrlSetting.SECRET_FILE)),
                url.name(),
                user(url),
                password.isEmpty() ? null : salt -> DatabaseUsers.saltedHash(hash, salt),
                url.flag(UrlSetting.INSECURE));
    }

    private static CertificateFiles files(JdbcUrl url) {
        String directory = url.text(UrlSetting.CERTS);
        return directory.isEmpty()
                ? CertificateFiles.ofAuthority(Path.of(url.text(UrlSetting.CA)))
                : CertificateFiles.ofClient(Path.of(directory));
    }

    /** A text that is equal for two URLs only if the nodes would receive the same credentials from them. */
    static String credentials(JdbcUrl url) {
        String files;
        try {
            files = isEncrypted(url) ? files(url).fingerprint(Instant.now()) : "";
        } catch (CertificateException e) {
            // The attempt to connect reports it.
            files = e.getMessage();
        }
        byte[] password = DatabaseUsers.passwordHash(user(url), url.text(UrlSetting.PASSWORD));
        return String.join(
                ";",
                user(url),
                HexFormat.of().formatHex(password),
                url.text(UrlSetting.CERTS),
                url.text(UrlSetting.CA),
                files);
    }
}
