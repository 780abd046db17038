package io.blockdb.raft.ratis;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Properties;

/**
 * Pins the Ratis version that this package's patches were tested with. With another version, they might fail silently.
 */
public final class RatisVersion {
    /**
     * The only supported Ratis version. To change it, follow the steps in {@code docs/internals/decisions/ratis.md}.
     */
    private static final String TESTED = "3.3.1";

    private static final List<String> JARS =
            List.of("ratis-common", "ratis-grpc", "ratis-proto", "ratis-server", "ratis-server-api");

    private RatisVersion() {}

    /**
     * Checks that the Ratis jars on the class path have the tested version.
     *
     * @throws IOException if a jar has another version, or declares none
     */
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
