package io.blockdb.raft.ratis;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Properties;

/** The version of Ratis that the changes of this package were tested with. With another one they may fail silently. */
public final class RatisVersion {
    /** Change it only after the steps in {@code docs/internals/decisions/ratis.md}. */
    private static final String TESTED = "3.3.0";

    private static final List<String> JARS =
            List.of("ratis-common", "ratis-grpc", "ratis-proto", "ratis-server", "ratis-server-api");

    private RatisVersion() {}

    /** @throws IOException if a jar of Ratis has another version, or does not name one */
    public static void require(ClassLoader loader) throws IOException {
        for (String jar : JARS) {
            Properties pom = new Properties();
            try (InputStream in =
                    loader.getResourceAsStream("META-INF/maven/org.apache.ratis/" + jar + "/pom.properties")) {
                if (in != null) {
                    pom.load(in);
                }
            }
            String found = pom.getProperty("version", "unknown");
            if (!found.equals(TESTED)) {
                throw new IOException(
                        "a cluster needs Apache Ratis " + TESTED + ", but the version of " + jar
                                + " on the class path is " + found
                                + ". With another version, acknowledged writes could be lost. Use the jars that came with BlockDB");
            }
        }
    }
}
