package io.blockdb.client.junit;

import io.blockdb.client.BlockDbClient;
import java.io.IOException;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives each test that has a parameter of type {@link BlockDbClient} or {@link TestServer} an empty server of its own.
 * If a {@code BeforeAll} method or the constructor has such a parameter, the tests of the class share that server.
 */
public final class BlockDbExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace SERVERS = ExtensionContext.Namespace.create(BlockDbExtension.class);

    /** For JUnit. */
    public BlockDbExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == BlockDbClient.class || type == TestServer.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        TestServer server = context.getStore(SERVERS)
                .getOrComputeIfAbsent(TestServer.class, key -> TestServer.start(), TestServer.class);
        return parameter.getParameter().getType() == TestServer.class ? server : server.client();
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        if (context.getStore(SERVERS).remove(TestServer.class) instanceof TestServer server) {
            server.close();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        afterEach(context);
    }
}
