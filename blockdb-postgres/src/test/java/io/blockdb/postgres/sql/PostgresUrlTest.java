package io.blockdb.postgres.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.text.UsageException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresUrlTest {
    private static PostgresUrl parse(String rest) {
        return new PostgresUrl("postgresql://" + rest, "follow", "SOURCE", variable -> "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ann@a:1,[::1]:2,c/shop | a:1,[::1]:2,c/shop",
                "/shop?host=a,::1&port=7 | a:7,[::1]:7/shop",
                "a:1/x?host=b&dbname=shop | b:1/shop",
                "a,b?port=1,2 | a:1,b:2/"
            })
    void parametersReplaceHostPortAndDatabase(String given, String place) {
        assertEquals("PostgreSQL at " + place, parse(given).toString());
        assertEquals(List.of(), parse(given).warnings());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/shop",
                "a?port=1,2",
                "a?port=secret",
                "a?connect_timeout=secret",
                "a?target_session_attrs=secret",
                "a?sslrootcert=system&sslmode=require"
            })
    void aWrongValueIsRefusedAndNotShown(String given) {
        assertFalse(assertThrows(UsageException.class, () -> parse(given))
                .getMessage()
                .contains("secret"));
    }

    @Test
    void eachParameterWithoutAnEffectGetsAWarning() {
        List<String> warnings = parse(
                        "a?sslmode=require&pasword=secret&socketTimeout=5&host=/run&target_session_attrs=standby")
                .warnings();
        assertEquals(
                List.of("pasword", "host", "target_session_attrs"),
                warnings.stream()
                        .map(text -> text.replaceAll(".*parameter | has no effect.*", ""))
                        .toList());
        assertFalse(warnings.toString().contains("secret"));
    }

    @Test
    void theNamesOfLibpqReachTheDriver() {
        Map<String, String> given = Map.of(
                "application_name",
                "audit",
                "fallback_application_name",
                "other",
                "connect_timeout",
                "3",
                "keepalives",
                "0");
        assertEquals(
                Map.of("ApplicationName", "audit", "connectTimeout", "3", "loginTimeout", "3", "tcpKeepAlive", "false"),
                new ConnectionParameters("SOURCE", given).properties());
    }
}
