package io.blockdb.client.junit;

import io.blockdb.client.BlockDbClient;
import java.io.IOException;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit 5 extension that starts an empty BlockDB server for each test with a parameter of type {@link BlockDbClient}
 * or {@link TestServer}, and stops it afterwards. If a {@code BeforeAll} method or the constructor has such a
 * parameter, all tests of the class share that server. Register it with {@code @ExtendWith(BlockDbExtension.class)}.
 */
public final class BlockDbExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace SERVERS = ExtensionContext.Namespace.create(BlockDbExtension.class);

    /** Creates the extension. JUnit calls this constructor. */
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
