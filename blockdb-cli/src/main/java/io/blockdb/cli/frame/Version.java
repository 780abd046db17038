package io.blockdb.cli.frame;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.IVersionProvider;

/** The versions of BlockDB and of the JVM. */
public final class Version implements IVersionProvider {
    /** The version, such as {@code 0.1.0}. */
    public static String number() {
        String version = Version.class.getPackage().getImplementationVersion();
        return version == null ? "(unpackaged)" : version;
    }

    /** The commit of the build, with {@code -dirty} if there were uncommitted changes, or {@code unknown}. */
    public static String revision() {
        try (InputStream in = Version.class.getResourceAsStream("/io/blockdb/cli/revision.txt")) {
            String text = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
            return text.isEmpty() ? "unknown" : text;
        } catch (IOException e) {
            return "unknown";
        }
    }

    /** The JVM's version and vendor. */
    public static String jvm() {
        return Runtime.version() + " (" + System.getProperty("java.vendor") + ")";
    }

    @Override
    public String[] getVersion() {
        return new String[] {"blockdb-cli " + number() + " (revision " + revision() + ")", "JVM " + jvm()};
    }
}
