package io.blockdb.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** Reports the versions of BlockDB and of the JVM. */
public final class Version {
    private Version() {}

    /**
     * Returns BlockDB's version, such as {@code 0.1.0}, or {@code (unpackaged)} if the classes do not come from a
     * packaged jar.
     */
    public static String number() {
        String version = Version.class.getPackage().getImplementationVersion();
        return version == null ? "(unpackaged)" : version;
    }

    /**
     * Returns the Git commit of this build, with {@code -dirty} if there were uncommitted changes, or {@code unknown}.
     */
    private static String revision() {
        try (InputStream in = Version.class.getResourceAsStream("revision.txt")) {
            String text = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
            return text.isEmpty() ? "unknown" : text;
        } catch (IOException e) {
            return "unknown";
        }
    }

    /** Returns the version and the Git revision, as the programs print them. */
    public static String full() {
        return number() + " (revision " + revision() + ")";
    }

    /** Returns the JVM's version and vendor. */
    public static String jvm() {
        return Runtime.version() + " (" + System.getProperty("java.vendor") + ")";
    }
}
