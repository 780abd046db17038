package io.blockdb.service;

/** Thrown if the database has no snapshot at the requested height, cross-shard cut or time. */
public final class NoSuchMomentException extends IllegalArgumentException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** Wraps the storage engine's exception, and keeps its message, which says what the database has instead. */
    public NoSuchMomentException(IllegalArgumentException cause) {
        super(cause.getMessage(), cause);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.NOT_FOUND;
    }
}
