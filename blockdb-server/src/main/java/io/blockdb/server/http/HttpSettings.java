package io.blockdb.server.http;

import io.blockdb.server.config.FileDescriptorBudget;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.routes.TableRoutes;
import java.util.List;

/**
 * The settings of the HTTP layer.
 *
 * @param host address to listen on
 * @param port port to listen on; 0: the system chooses one
 * @param connectionsMax maximum number of open connections; further ones wait to be accepted
 * @param requestTimeoutMillis time after which a request is answered with status 504
 * @param shutdownTimeoutMillis time for requests in progress to finish after the server is asked to stop
 * @param cors whether pages of other origins may call the server
 * @param corsOrigins the origins that may; {@code *}: all, with an API token
 * @param allowedHosts further host names under which clients reach the server, in lower case
 * @param compression whether responses are compressed for clients that accept it
 * @param tableRoutes whether tables are reached as paths, too ({@link TableRoutes})
 * @param limits what a client can make the server store, read or wait for
 */
record HttpSettings(
        String host,
        int port,
        int connectionsMax,
        long requestTimeoutMillis,
        long shutdownTimeoutMillis,

        boolean cors,
        List<String> corsOrigins,
        List<String> allowedHosts,
        boolean compression,
        boolean tableRoutes,
        ServerConfig.Limits limits) {
    /** Takes them from the server's settings. */
    static HttpSettings of(ServerConfig config) {
        ServerConfig.Server server = config.server();
        return new HttpSettings(
                server.host(),
                server.port(),
                FileDescriptorBudget.of(config).connections(),
                server.requestTimeout().toMillis(),
                server.shutdownTimeout().toMillis(),
                server.enableCors(),
                server.corsOrigins(),
                server.allowedHosts(),
                server.enableCompression(),
                server.tableRoutes(),
                config.limits());
    }
}
