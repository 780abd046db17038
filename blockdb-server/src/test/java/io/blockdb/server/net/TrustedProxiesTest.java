package io.blockdb.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.config.AddressRange;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import java.util.Map;
import org.eclipse.jetty.http.HttpFields;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The addresses are only text. Nothing connects to them. */
class TrustedProxiesTest {
    private static TrustedProxies trusting(String list) {
        return new TrustedProxies(
                ServerConfig.of(Map.of("server.trusted_proxies", list)).get(ServerSettings.TRUSTED_PROXIES));
    }

    /** A semicolon begins another line of the header. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            127.0.0.1     | 192.0.2.5                            | 192.0.2.5
            127.0.0.2     | 192.0.2.5                            | 127.0.0.2
            127.0.0.1     | 192.0.2.9, 192.0.2.5                 | 192.0.2.5
            127.0.0.1     | 192.0.2.9;192.0.2.5;198.51.100.1     | 192.0.2.5
            127.0.0.1     | 192.0.2.5,198.51.100.127             | 192.0.2.5
            127.0.0.1     | 192.0.2.5, 198.51.100.128            | 198.51.100.128
            127.0.0.1     | 198.51.100.2, 198.51.100.1           | 198.51.100.2
            127.0.0.1     | "an open quote, 192.0.2.5            | 192.0.2.5
            127.0.0.1     | 192.0.2.5:4711                       | 192.0.2.5
            127.0.0.1     | ::ffff:192.0.2.5                     | 192.0.2.5
            127.0.0.1     | [2001:DB8::5]:4711                   | [2001:db8:0:0:0:0:0:5]
            127.0.0.1     | [2001:db8::5]                        | [2001:db8:0:0:0:0:0:5]
            127.0.0.1     | 2001:db8::5:54711                    | [2001:db8:0:0:0:0:0:5]
            127.0.0.1     | 2001:db8:::54711                     | [2001:db8:0:0:0:0:0:0]
            127.0.0.1     | 2001:db8:3:4:5:6:7:8:4711            | [2001:db8:3:4:5:6:7:8]
            127.0.0.1     | ::ffff:192.0.2.5:4711                | 192.0.2.5
            127.0.0.1     | 2001:db8::5:4711                     | [2001:db8:0:0:0:0:5:4711]
            127.0.0.1     | [2001:db8::5:54711                   | 127.0.0.1
            2001:db8:1::7 | 2001:db8::5                          | [2001:db8:0:0:0:0:0:5]
            2001:db8:2::7 | 192.0.2.5                            | [2001:db8:2:0:0:0:0:7]
            7f00:1::      | 192.0.2.5                            | [7f00:1:0:0:0:0:0:0]
            127.0.0.1     | ''                                   | 127.0.0.1
            127.0.0.1     | 192.0.2.9,                           | 127.0.0.1
            127.0.0.1     | 192.0.2.9, localhost, 198.51.100.1   | 198.51.100.1
            127.0.0.1     | 192.0.2.9, 1:::2a                    | 127.0.0.1
            127.0.0.1     | 192.0.2.5 principal=ann              | 127.0.0.1
            """)
    void theClientIsTheRightmostUntrustedAddress(String peer, String header, String client) {
        HttpFields.Mutable headers =
                HttpFields.build().add("X-Real-IP", "192.0.2.99").add("Forwarded", "for=192.0.2.99");
        for (String line : header.split(";", -1)) {
            headers.add("x-forwarded-for", line);
        }
        TrustedProxies proxies = trusting("127.0.0.1, 198.51.100.0/25, 2001:db8:1::/48");

        assertEquals(client, proxies.clientAddress(AddressRange.literal(peer), headers));
        assertEquals("127.0.0.1", trusting("").clientAddress(AddressRange.literal("127.0.0.1"), headers));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"localhost", "*", "127.1", "127.0.0.01", "127.0.0.1/33", "127.0.0.1/", "::1/129", "127.0.0.1:80"
            })
    void theSettingTakesOnlyAddressesAndNetworks(String wrong) {
        Exception refusal = assertThrows(Exception.class, () -> trusting(wrong));

        assertTrue(refusal.getMessage().contains("a list of IP addresses or networks"), refusal::toString);
    }
}
