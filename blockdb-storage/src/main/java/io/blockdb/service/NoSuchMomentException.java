package io.blockdb.service;

/** The database does not have the height, the cut or the time that was asked for. */
public final class NoSuchMomentException extends IllegalArgumentException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** @param refusal says what the database has instead */
    public NoSuchMomentException(IllegalArgumentException refusal) {
        super(refusal.getMessage(), refusal);
    }

    @Override
    public ErrorCode code() {
        return ErrorCode.NOT_FOUND;
    }
}
