package io.blockdb.server.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.IOException;

/**
 * Scans the protobuf encoding of a request before it is parsed. It limits the number of nested messages, because
 * millions of empty operations fit into a few megabytes, but their objects would exhaust the heap. It also rejects
 * unknown fields, which the parser would silently skip, such as a new kind of condition from a later release.
 */
final class GrpcRequestValidator {
    private final CodedInputStream in;
    private final int messagesMax;
    private int messages;

    private GrpcRequestValidator(byte[] bytes, int messagesMax) {
        this.in = CodedInputStream.newInstance(bytes);
        this.messagesMax = messagesMax;
    }

    /**
     * Validates an encoded request, and returns the number of nested messages in it. Throws if there are more than
     * {@code messagesMax}, or if a field is unknown.
     */
    static int check(byte[] bytes, Descriptor type, int messagesMax) throws IOException {
        GrpcRequestValidator validator = new GrpcRequestValidator(bytes, messagesMax);
        validator.walk(type);
        return validator.messages;
    }

    private void walk(Descriptor type) throws IOException {
        for (int tag; (tag = in.readTag()) != 0; ) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null || field.getLiteType().getWireType() != WireFormat.getTagWireType(tag)) {
                throw new IllegalArgumentException(
                        "this server does not know field " + WireFormat.getTagFieldNumber(tag) + " of "
                                + type.getFullName() + " in this form: use the blockdb.proto of its release");
            }
            if (field.getType() != FieldDescriptor.Type.MESSAGE) {
                in.skipField(tag);
                continue;
            }
            if (++messages > messagesMax) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE,
                        "the request has too many operations or conditions (limits.batch_operations)");
            }
            int outer = in.pushLimit(in.readRawVarint32());
            walk(field.getMessageType());
            in.popLimit(outer);
        }
    }
}
