package io.blockdb.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** The version of BlockDB and of the JVM. */
public final class Version {
    private Version() {}

    /** The version, such as {@code 0.1.0}. */
    public static String number() {
        String version = Version.class.getPackage().getImplementationVersion();
        return version == null ? "(unpackaged)" : version;
    }

    /** The commit that it was built from, with {@code -dirty} if there were uncommitted changes; or {@code unknown}. */
    private static String revision() {
        try (InputStream in = Version.class.getResourceAsStream("revision.txt")) {
            String text = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
            return text.isEmpty() ? "unknown" : text;
        } catch (IOException e) {
            return "unknown";
        }
    }

    /** The version with its revision, as the programs print it. */
    public static String full() {
        return number() + " (revision " + revision() + ")";
    }

    /** The version and vendor of the JVM. */
    public static String jvm() {
        return Runtime.version() + " (" + System.getProperty("java.vendor") + ")";
    }
}
