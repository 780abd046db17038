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
 * What the methods of gRPC need.
 *
 * @param config the server's settings
 * @param node the node that it serves
 * @param feed the live feed
 * @param transactions the transactions that clients have begun
 * @param proofs makes receipts and checkpoints
 * @param requests limits the requests in progress
 */
public record GrpcServices(
        ServerConfig config,
        Node node,
        Feed feed,
        OpenTransactions transactions,
        ProofService proofs,
        RequestLimits requests) {
    /** All methods, by their paths. */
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
        // Older clients know the same messages under this name.
        all.put(reflection.path().replace(".v1.", ".v1alpha."), reflection);
        return Map.copyOf(all);
    }
}
