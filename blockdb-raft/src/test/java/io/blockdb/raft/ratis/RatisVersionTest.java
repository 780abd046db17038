package io.blockdb.raft.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

/** Every test of a cluster shows that the version of the build is accepted. */
class RatisVersionTest {
    /** The real class path, but with another description of one jar; none if it is null. */
    private static ClassLoader withGrpcJar(String pom) {
        return new ClassLoader(RatisVersionTest.class.getClassLoader()) {
            @Override
            public InputStream getResourceAsStream(String name) {
                if (!name.contains("/ratis-grpc/")) {
                    return super.getResourceAsStream(name);
                }
                return pom == null ? null : new ByteArrayInputStream(pom.getBytes(UTF_8));
            }
        };
    }

    @Test
    void oneJarOfAnotherVersionIsNamed() {
        String message = assertThrows(IOException.class, () -> RatisVersion.require(withGrpcJar("version=3.9.1")))
                .getMessage();
        assertTrue(message.contains("ratis-grpc on the class path is 3.9.1"), message);
    }

    @Test
    void aJarWithoutAVersionIsRefused() {
        assertThrows(IOException.class, () -> RatisVersion.require(withGrpcJar(null)));
    }
}
