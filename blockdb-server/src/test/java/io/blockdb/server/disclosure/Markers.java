package io.blockdb.server.disclosure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/** Finds secrets in bytes, also inside of base64, hex and gzip, however these are nested. A string has one character for each byte. */
final class Markers {
    private static final int ENCODED_LENGTH_MIN = 14;
    private static final String GZIP = "\u001f\u008b\b";

    private final Map<String, Secret> secrets = new HashMap<>();

    /** Many answers have the same encoded texts. */
    private final Map<String, Set<Secret>> searched = new HashMap<>();

    Markers() {
        Stream.of(Secret.values()).forEach(secret -> add(secret, secret.marker().getBytes(ISO_8859_1)));
    }

    /** Adds bytes that the server has chosen. */
    void add(Secret secret, byte[] bytes) {
        secrets.put(new String(bytes, ISO_8859_1), secret);
        searched.clear();
    }

    Set<Secret> in(String bytes) {
        Set<Secret> found = EnumSet.noneOf(Secret.class);
        search(bytes, found);
        return found;
    }

    private void search(String bytes, Set<Secret> found) {
        secrets.forEach((marker, secret) -> {
            if (bytes.contains(marker)) {
                found.add(secret);
            }
        });
        for (int at = bytes.indexOf(GZIP); at >= 0; at = bytes.indexOf(GZIP, at + 1)) {
            search(unzipped(bytes.substring(at)), found);
        }
        for (String run : runs(bytes, c -> c < 128 && (Character.isLetterOrDigit(c) || "+/-_".indexOf(c) >= 0))) {
            if (!searched.containsKey(run)) {
                searched.put(run, inEncoded(run));
            }
            found.addAll(searched.get(run));
        }
    }

    /** Other letters may precede the encoded ones, so this tries each alignment. */
    private Set<Secret> inEncoded(String run) {
        Set<Secret> found = EnumSet.noneOf(Secret.class);
        for (int skip = 0; skip < 4; skip++) {
            String text = run.substring(skip).replace('-', '+').replace('_', '/');
            search(
                    new String(Base64.getDecoder().decode(text.length() % 4 == 1 ? text + "A" : text), ISO_8859_1),
                    found);
        }
        for (String hex : runs(run, HexFormat::isHexDigit)) {
            for (int skip = 0; skip < 2; skip++) {
                String text = hex.substring(skip, hex.length() - (hex.length() - skip) % 2);
                search(new String(HexFormat.of().parseHex(text), ISO_8859_1), found);
            }
        }
        return found;
    }

    private static List<String> runs(String text, IntPredicate alphabet) {
        List<String> runs = new ArrayList<>();
        int start = 0;
        for (int i = 0; i <= text.length(); i++) {
            if (i == text.length() || !alphabet.test(text.charAt(i))) {
                if (i - start >= ENCODED_LENGTH_MIN) {
                    runs.add(text.substring(start, i));
                }
                start = i + 1;
            }
        }
        return runs;
    }

    private static String unzipped(String bytes) {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes.getBytes(ISO_8859_1)))) {
            return new String(in.readAllBytes(), ISO_8859_1);
        } catch (IOException onlyLookedLikeGzip) {
            return "";
        }
    }
}
