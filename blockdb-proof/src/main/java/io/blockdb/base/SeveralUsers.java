package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * The end user of a followed transaction that names more than one, such as {@code several users: e7207273 f5cbb140}. It shows no name,
 * but has the first digits of each name's CRC-32. So a search for a user finds it from the author alone, also in a receipt. More
 * users get fewer digits each. A search may therefore find too much, but never too little.
 *
 * <p>Threading: one thread at a time.
 *
 * @hidden
 */
@Internal
public final class SeveralUsers {
    private static final String NAME = "several users";
    private static final String PREFIX = NAME + ": ";
    private static final Pattern FORM = Pattern.compile(NAME + ":(?: [0-9a-f]{1,8})++");

    private final SortedSet<String> checksums = new TreeSet<>();
    private int digits = 8;

    /** Adds a name, which need not be valid in an author. */
    public void add(String user) {
        checksums.add(checksum(user).substring(0, digits));
        while (PREFIX.length() + checksums.size() * (digits + 1) - 1 > Author.END_USER_LENGTH_MAX) {
            digits--;
            List<String> longer = List.copyOf(checksums);
            checksums.clear();
            longer.forEach(each -> checksums.add(each.substring(0, digits)));
        }
    }

    /** The end user that stands for all added names. */
    public String endUser() {
        return PREFIX + String.join(" ", checksums);
    }

    /** Whether an end user stands for several. */
    public static boolean is(String endUser) {
        return endUser.startsWith(PREFIX) && FORM.matcher(endUser).matches();
    }

    /** Whether an end user stands for several, and a search for this name finds it. */
    static boolean mayInclude(String endUser, String wanted) {
        return is(endUser)
                && (wanted.equals(NAME)
                        || Stream.of(endUser.substring(PREFIX.length()).split(" ", -1))
                                .anyMatch(checksum(wanted)::startsWith));
    }

    private static String checksum(String user) {
        CRC32 crc = new CRC32();
        crc.update(user.getBytes(UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }
}
