package io.blockdb.server.extremes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.blockdb.server.grpc.GrpcClient;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.TransactRequest;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** The methods of {@code blockdb.proto}. */
record GrpcFace(GrpcClient client) implements Face {
    private static final ServiceDescriptor SERVICE =
            BlockDbProto.getDescriptor().getServices().get(0);

    @Override
    public List<String> operations() {
        return SERVICE.getMethods().stream().map(MethodDescriptor::getName).toList();
    }

    @Override
    public Callable<Outcome> request(String operation, Extremes extremes) {
        MethodDescriptor method = SERVICE.findMethodByName(operation);
        int count = method.isClientStreaming() ? extremes.count(extremes.oneOf(List.of(20, 2_000))) : 1;
        List<Message> requests = new ArrayList<>();
        boolean transaction = operation.equals("Transact");
        for (int i = 0; i < count; i++) {
            String step = transaction ? extremes.oneOf(List.of("get", "scan", "write")) : null;
            requests.add(message(method.getInputType(), step, extremes, Extremes.BATCH_MAX / count));
        }
        if (transaction) {
            requests.add(
                    0,
                    TransactRequest.newBuilder()
                            .setBegin(TransactRequest.Begin.getDefaultInstance())
                            .build());
            requests.add(TransactRequest.newBuilder()
                    .setCommit(TransactRequest.End.getDefaultInstance())
                    .build());
        }
        return () -> call(operation, requests, Face.isSlow(extremes));
    }

    /** @param only the only field to set, or null */
    private static Message message(Descriptor type, String only, Extremes extremes, int room) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if ((only != null && !only.equals(field.getName()))
                    || field.getName().equals("conditions")) {
                continue;
            }
            int count = field.isRepeated() ? extremes.count(Math.min(10_000, room / 200)) : 1;
            for (int i = 0; i < count; i++) {
                Object value = value(field, extremes, room / count);
                if (value != null && field.isRepeated()) {
                    message.addRepeatedField(field, value);
                } else if (value != null) {
                    message.setField(field, value);
                }
            }
        }
        return message.build();
    }

    private static Object value(FieldDescriptor field, Extremes extremes, int room) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            return message(field.getMessageType(), null, extremes, room);
        }
        String text = field.getFullName().equals("blockdb.v1.Operation.key")
                ? extremes.fresh(Math.min(64_000, room / 4))
                : extremes.argument(field.getName(), room * 3 / 4);
        return text == null
                ? null
                : switch (field.getJavaType()) {
                    case BYTE_STRING -> ByteString.copyFromUtf8(text);
                    case BOOLEAN -> true;
                    case LONG -> Long.valueOf(text);
                    case INT -> Integer.valueOf(text);
                    default -> text;
                };
    }

    private Outcome call(String operation, List<Message> requests, boolean slow) throws InterruptedException {
        boolean endless = operation.equals("Watch");
        CallOptions options =
                CallOptions.DEFAULT.withDeadlineAfter(endless ? 2_000 : PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        try (GrpcClient.Exchange<Empty> call =
                client.with(options).open(GrpcClient.SERVICE + operation, Empty.parser())) {
            requests.forEach(request -> call.send(request.toByteArray()));
            Thread.sleep(slow ? PAUSE_MILLIS : 0);
            call.end();
            do {
                Thread.sleep(slow ? 4 * PAUSE_MILLIS : 0);
                slow = false;
            } while (call.next() != null);
            return new Outcome(Verdict.DONE, "");
        } catch (StatusRuntimeException e) {
            Status.Code code = e.getStatus().getCode();
            Verdict verdict = switch (code) {
                case INTERNAL, UNKNOWN, DATA_LOSS, CANCELLED -> Verdict.BROKEN;
                case DEADLINE_EXCEEDED -> endless ? Verdict.DONE : Verdict.REFUSED;
                default -> String.valueOf(e.getTrailers()).contains("error-code=BUSY") ? Verdict.BUSY : Verdict.REFUSED;
            };
            return new Outcome(verdict, e.getMessage());
        }
    }
}
