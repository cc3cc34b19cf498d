package org.flotilladb.proto.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Reads the names in a certificate. Its common name is a user or identifies a node. */
public final class CertificateName {
    /** The common name in the certificates of nodes. */
    public static final String NODE = "node";

    private static final Integer DNS_NAME = 2;

    private CertificateName() {}

    /** Returns the most specific common name of the subject (RFC 2818, 3.1), or null. */
    public static String of(X509Certificate certificate) {
        try {
            String name = null;
            // The list begins with the least specific part.
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                Attribute common = part.toAttributes().get("CN");
                name = common == null ? name : common.get().toString();
            }
            return name;
        } catch (NamingException e) {
            return null;
        }
    }

    /** Returns the DNS names among the alternative names, in lower case. */
    static List<String> hosts(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .filter(name -> DNS_NAME.equals(name.get(0)))
                            .map(name -> name.get(1).toString().toLowerCase(Locale.ROOT))
                            .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }
}
