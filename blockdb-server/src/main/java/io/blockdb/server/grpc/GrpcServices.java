package io.blockdb.server.grpc;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.node.Node;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.transactions.OpenTransactions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The server components on which the gRPC methods depend.
 *
 * @param config the server's settings
 * @param node the node whose data is served
 * @param feed the change stream
 * @param transactions the open transactions of clients
 * @param proofs creates receipts, checkpoints and other proofs
 * @param requests limits the requests in progress
 */
public record GrpcServices(
        ServerConfig config,
        Node node,
        Feed feed,
        OpenTransactions transactions,
        ProofService proofs,
        RequestLimits requests) {
    /** Creates all gRPC methods, keyed by HTTP/2 path. */
    Map<String, GrpcMethod> methods() {
        GrpcArguments arguments = new GrpcArguments(config);
        ProofMethods proving = new ProofMethods(arguments, proofs, requests);
        Map<String, GrpcMethod> all = new HashMap<>();
        Stream.of(
                        new WriteMethods(arguments).methods(),
                        new ReadMethods(arguments, proving).methods(),
                        new FindMethod(arguments, config.get(ServerSettings.REQUEST_TIMEOUT), requests).methods(),
                        new DiffMethod(requests).methods(),
                        new WatchMethod(arguments, feed).methods(),
                        new TransactionMethods(arguments, config, node.nodeId(), transactions).methods(),
                        TableMethods.methods(),
                        proving.methods(),
                        new HealthMethods(node).methods())
                .flatMap(List::stream)
                .forEach(method -> all.put(method.path(), method));
        GrpcMethod reflection = ReflectionMethod.method();
        all.put(reflection.path(), reflection);
        // Older clients call the reflection service as v1alpha, which has the same messages.
        all.put(reflection.path().replace(".v1.", ".v1alpha."), reflection);
        return Map.copyOf(all);
    }
}
