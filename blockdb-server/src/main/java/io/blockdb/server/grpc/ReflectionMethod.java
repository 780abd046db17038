package io.blockdb.server.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.standard.ErrorResponse;
import io.blockdb.v1.standard.FileDescriptorResponse;
import io.blockdb.v1.standard.HealthProto;
import io.blockdb.v1.standard.ListServiceResponse;
import io.blockdb.v1.standard.ReflectionProto;
import io.blockdb.v1.standard.ServerReflectionRequest;
import io.blockdb.v1.standard.ServerReflectionResponse;
import io.blockdb.v1.standard.ServiceResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The standard gRPC reflection service, which lets tools such as grpcurl work without a proto file. */
final class ReflectionMethod {
    /**
     * The proto files that reflection describes. None imports another, so a response never has to include dependencies.
     */
    private static final List<FileDescriptor> FILES =
            List.of(BlockDbProto.getDescriptor(), HealthProto.getDescriptor(), ReflectionProto.getDescriptor());

    private static final int REQUESTS_MAX = 200;

    private ReflectionMethod() {}

    static GrpcMethod method() {
        return GrpcMethod.duplex(
                ReflectionProto.getDescriptor()
                        .getServices()
                        .get(0)
                        .getMethods()
                        .get(0),
                GrpcMethod.Access.OPEN,
                call -> serve(call, REQUESTS_MAX));
    }

    /**
     * Serves up to {@code remaining} more requests. It reads the next request without waiting for the client to read
     * the last response, so that an unauthenticated client's requests never pile up. Responses stay charged to the
     * call's memory.
     */
    private static CompletableFuture<Void> serve(GrpcCall call, int remaining) {
        return call.receive(ServerReflectionRequest.parser()).thenCompose(next -> {
            if (next.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            if (remaining == 0) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE, "a call takes " + REQUESTS_MAX + " questions: call again");
            }
            CompletableFuture<Void> unused = call.send(respond(next.get().message()));
            return serve(call, remaining - 1);
        });
    }

    private static ServerReflectionResponse respond(ServerReflectionRequest request) {
        ServerReflectionResponse.Builder response =
                ServerReflectionResponse.newBuilder().setOriginalRequest(request);
        if (request.hasListServices()) {
            ListServiceResponse.Builder list = ListServiceResponse.newBuilder();
            FILES.forEach(file -> list.addService(ServiceResponse.newBuilder()
                    .setName(file.getServices().get(0).getFullName())));
            return response.setListServicesResponse(list).build();
        }
        for (FileDescriptor file : FILES) {
            if (file.getName().equals(request.getFileByFilename())
                    || defines(file, request.getFileContainingSymbol())) {
                return response.setFileDescriptorResponse(FileDescriptorResponse.newBuilder()
                                .addFileDescriptorProto(file.toProto().toByteString()))
                        .build();
            }
        }
        return response.setErrorResponse(ErrorResponse.newBuilder()
                        .setErrorCode(GrpcStatus.Code.NOT_FOUND.number())
                        .setErrorMessage("there is no such file or symbol"))
                .build();
    }

    /**
     * Returns whether {@code symbol} names a top-level service, message or enum of the file, or something nested in
     * one.
     */
    private static boolean defines(FileDescriptor file, String symbol) {
        return Stream.of(file.getServices(), file.getMessageTypes(), file.getEnumTypes())
                .flatMap(List::stream)
                .anyMatch(type -> (symbol + ".").startsWith(type.getFullName() + "."));
    }
}
