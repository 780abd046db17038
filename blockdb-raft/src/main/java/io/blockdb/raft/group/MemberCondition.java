package io.blockdb.raft.group;

/**
 * What needs repair on a server that may still be serving. Members send this record to each other, so its components
 * must never change.
 *
 * @param fault why the cluster cannot rely on this server if another one fails; empty if it can
 * @param warning any other problem; empty if there is none
 */
public record MemberCondition(String fault, String warning) {
    /** The condition of a healthy server, and of one whose older release reports no condition. */
    public static final MemberCondition NONE = new MemberCondition("", "");
}
