package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.records.LedgerException.Reason;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Encodes the cursor of a {@link ChangePage} or a {@link PastState}: a list of strings in URL-safe Base64, and a
 * checksum of that list and the query. The checksum detects mistakes. It need not resist forgery, because a cursor
 * only says where to continue, and never widens a query.
 *
 * @param query identifies the query whose pages the cursor connects
 */
record ReadCursor(String query) {
    static ReadCursor of(List<? extends Selection<?>> selections, Object... parameters) {
        return new ReadCursor(selections.stream().map(Selection::identity).toList() + "\n" + List.of(parameters));
    }

    String encode(List<String> fields) {
        return fields.stream()
                .map(field -> Base64.getUrlEncoder().withoutPadding().encodeToString(field.getBytes(UTF_8)) + ".")
                .collect(Collectors.collectingAndThen(Collectors.joining(), text -> text + checksum(text)));
    }

    /** Returns the {@code count} fields of a cursor, of which the first {@code numbers} are non-negative integers. */
    List<String> decode(String cursor, int count, int numbers) {
        String text = cursor.substring(0, cursor.lastIndexOf('.') + 1);
        if (!cursor.equals(text + checksum(text))) {
            throw invalid();
        }
        List<String> fields;
        try {
            fields = Stream.of(cursor.split("\\.", -1))
                    .limit(count)
                    .map(field -> new String(Base64.getUrlDecoder().decode(field), UTF_8))
                    .toList();
        } catch (IllegalArgumentException notBase64) {
            throw invalid();
        }
        if (fields.size() < count || !fields.stream().limit(numbers).allMatch(field -> field.matches("[0-9]{1,18}"))) {
            throw invalid();
        }
        return fields;
    }

    private String checksum(String text) {
        CRC32C checksum = new CRC32C();
        checksum.update((query + text).getBytes(UTF_8));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }

    private static LedgerException invalid() {
        return new LedgerException(
                Reason.REFUSED, "this is no cursor of this query: start again without a cursor", null);
    }
}
