package io.blockdb.server.node;

import io.blockdb.service.ErrorCode;
import java.io.IOException;

/** The members of a cluster cannot be changed as asked. Nothing was changed. */
public final class ChangeRefusedException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    ChangeRefusedException(String reason) {
        super(reason);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.CONFLICT;
    }
}
