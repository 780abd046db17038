package io.blockdb.server;

import io.blockdb.io.Windows;
import io.blockdb.text.WindowsArguments;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.Security;

/** The entry point of {@code blockdb-server}. */
public final class Main {
    private static final String NAME_CACHE_SECONDS = "networkaddress.cache.ttl";

    private Main() {}

    /** Runs the command, and exits with its exit code. */
    public static void main(String[] args) {
        // Shorten the DNS cache: a restarted member may get a new IP address, and the JDK would keep the old one for 30
        // seconds.
        if (Security.getProperty(NAME_CACHE_SECONDS) == null && System.getProperty("sun.net.inetaddr.ttl") == null) {
            Security.setProperty(NAME_CACHE_SECONDS, "5");
        }
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
        PrintStream err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
        System.exit(new ServerCommand(out, err, System.getenv())
                .run(Windows.IS_HOST ? WindowsArguments.orElse(args) : args));
    }
}
