package io.blockdb.server.grpc;

import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.blockdb.server.node.Node;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.standard.HealthCheckRequest;
import io.blockdb.v1.standard.HealthCheckResponse;
import io.blockdb.v1.standard.HealthCheckResponse.ServingStatus;
import io.blockdb.v1.standard.HealthProto;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The standard gRPC health service. It reports readiness like {@code /health/ready}. The service names {@code liveness}
 * and {@code readable} correspond to {@code /health/live} and {@code /health/readable}.
 */
record HealthMethods(Node node) {
    /**
     * The service name for liveness probes. It always reports {@code SERVING}, so that a recovering server is not
     * restarted.
     */
    private static final String LIVENESS = "liveness";

    /** The service name that reports whether the server can serve reads, even if it rejects writes. */
    private static final String READABLE = "readable";

    private static final long POLL_SECONDS = 1;

    List<GrpcMethod> methods() {
        ServiceDescriptor service = HealthProto.getDescriptor().getServices().get(0);
        return List.of(
                GrpcMethod.unary(
                        service.findMethodByName("Check"),
                        GrpcMethod.Access.OPEN,
                        HealthCheckRequest.parser(),
                        this::check),
                GrpcMethod.streaming(
                        service.findMethodByName("Watch"),
                        GrpcMethod.Access.OPEN,
                        HealthCheckRequest.parser(),
                        this::watch));
    }

    private ServingStatus status(String service) {
        if (service.equals(LIVENESS)) {
            return ServingStatus.SERVING;
        }
        if (service.equals(READABLE)) {
            return node.unreadable().isEmpty() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        }
        if (!service.isEmpty()
                && !service.equals(
                        BlockDbProto.getDescriptor().getServices().get(0).getFullName())) {
            return ServingStatus.SERVICE_UNKNOWN;
        }
        return node.status().ready() && node.unready().isEmpty() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }

    private CompletableFuture<HealthCheckResponse> check(GrpcCall call, HealthCheckRequest request) {
        ServingStatus status = status(request.getService());
        if (status == ServingStatus.SERVICE_UNKNOWN) {
            throw new StoreException(ErrorCode.NOT_FOUND, "there is no service '" + request.getService() + "'");
        }
        return CompletableFuture.completedFuture(
                HealthCheckResponse.newBuilder().setStatus(status).build());
    }

    private CompletableFuture<Void> watch(GrpcCall call, HealthCheckRequest request) {
        call.becomeWatcher();
        AtomicReference<ServingStatus> last = new AtomicReference<>();
        return call.repeat(() -> {
            ServingStatus now = status(request.getService());
            return last.getAndSet(now) == now
                    ? new CompletableFuture<Boolean>().completeOnTimeout(true, POLL_SECONDS, TimeUnit.SECONDS)
                    : call.send(HealthCheckResponse.newBuilder().setStatus(now).build())
                            .thenApply(sent -> true);
        });
    }
}
