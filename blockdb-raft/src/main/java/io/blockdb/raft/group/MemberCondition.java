package io.blockdb.raft.group;

/**
 * What needs repair on a server that may still serve. Members send it to each other, so it never changes.
 *
 * @param fault why the cluster cannot rely on this server if it loses another one; else empty
 * @param warning anything else; or empty
 */
public record MemberCondition(String fault, String warning) {
    /** Of a server that is well, or that runs an older release. */
    public static final MemberCondition NONE = new MemberCondition("", "");
}
