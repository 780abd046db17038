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

/** gRPC's standard reflection service, with which tools such as grpcurl need no proto file. */
final class ReflectionMethod {
    /** None of them imports another. */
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

    /** Reads without waiting for the client, so that a stranger's requests never pile up. The answers stay counted. */
    private static CompletableFuture<Void> serve(GrpcCall call, int left) {
        return call.receive(ServerReflectionRequest.parser()).thenCompose(next -> {
            if (next.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            if (left == 0) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE, "a call takes " + REQUESTS_MAX + " questions: call again");
            }
            CompletableFuture<Void> unused = call.send(answer(next.get().message()));
            return serve(call, left - 1);
        });
    }

    private static ServerReflectionResponse answer(ServerReflectionRequest request) {
        ServerReflectionResponse.Builder answer =
                ServerReflectionResponse.newBuilder().setOriginalRequest(request);
        if (request.hasListServices()) {
            ListServiceResponse.Builder list = ListServiceResponse.newBuilder();
            FILES.forEach(file -> list.addService(ServiceResponse.newBuilder()
                    .setName(file.getServices().get(0).getFullName())));
            return answer.setListServicesResponse(list).build();
        }
        for (FileDescriptor file : FILES) {
            if (file.getName().equals(request.getFileByFilename())
                    || defines(file, request.getFileContainingSymbol())) {
                return answer.setFileDescriptorResponse(FileDescriptorResponse.newBuilder()
                                .addFileDescriptorProto(file.toProto().toByteString()))
                        .build();
            }
        }
        return answer.setErrorResponse(ErrorResponse.newBuilder()
                        .setErrorCode(GrpcStatus.Code.NOT_FOUND.number())
                        .setErrorMessage("there is no such file or symbol"))
                .build();
    }

    /** Whether a file has a service, message or enum of a name, or the one that contains it. */
    private static boolean defines(FileDescriptor file, String symbol) {
        return Stream.of(file.getServices(), file.getMessageTypes(), file.getEnumTypes())
                .flatMap(List::stream)
                .anyMatch(type -> (symbol + ".").startsWith(type.getFullName() + "."));
    }
}
