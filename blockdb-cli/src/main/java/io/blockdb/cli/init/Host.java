package io.blockdb.cli.init;

import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.util.IPAddress;

/**
 * A host name or IP address at which clients reach a server. Names are not resolved, because the machine may not exist
 * yet.
 *
 * @param name the name or address, in lower case; an IPv6 address has no brackets
 * @param loopback whether it is localhost or a loopback address
 */
record Host(String name, boolean loopback) {
    static final Host LOCALHOST = new Host("localhost", true);
    static final Host LOOPBACK = new Host("127.0.0.1", true);

    /**
     * Matches a DNS name. The last label must begin with a letter, so that a mistyped IP address is not accepted as a
     * name.
     */
    private static final Pattern DNS_NAME =
            Pattern.compile("(?=.{1,253}$)([a-z0-9][a-z0-9-]{0,62}(?<!-)\\.)*[a-z][a-z0-9-]{0,62}(?<!-)");

    /**
     * Parses a host name or IP address. A wildcard address such as 0.0.0.0 is rejected.
     *
     * @param source the option or file that the text comes from, for the error message
     */
    static Host parse(String source, String text) throws IOException {
        String name = text.toLowerCase(Locale.ROOT).replaceFirst("^\\[(.*:.*)]$", "$1");
        if (DNS_NAME.matcher(name).matches()) {
            return new Host(name, name.equals(LOCALHOST.name));
        }
        if (IPAddress.isValid(name)) {
            InetAddress address = InetAddress.getByName(name);
            if (!address.isAnyLocalAddress()) {
                return new Host(name, address.isLoopbackAddress());
            }
        }
        throw new UsageException(source + ": expected a name or address that clients connect to, such as"
                + " db.example.com or 10.0.0.5, found '" + Text.printable(text) + "'");
    }

    /**
     * Returns the DNS names and IP addresses among a certificate's subject alternative names, in their original order.
     */
    static List<String> namesIn(X509Certificate certificate) throws CertificateParsingException {
        Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
        List<String> names = new ArrayList<>();
        for (List<?> each : alternatives == null ? List.<List<?>>of() : alternatives) {
            if (each.get(0).equals(GeneralName.dNSName) || each.get(0).equals(GeneralName.iPAddress)) {
                names.add(each.get(1).toString());
            }
        }
        return names;
    }

    String inUrl() {
        return name.contains(":") ? "[" + name + "]" : name;
    }

    GeneralName inCertificate() {
        return new GeneralName(IPAddress.isValid(name) ? GeneralName.iPAddress : GeneralName.dNSName, name);
    }
}
