/**
 * Checks the rules of Raft on real members in one JVM, while faults strike at single messages and file operations.
 *
 * <p>{@code HookingClassLoader} leads the calls of Ratis and BlockDB through {@code Hooks}. There a {@code Disk} records
 * what is durable, the gates see each message, and {@code Rules} judges both. A {@code Run} plays one {@code Scenario} on
 * a {@code Cluster} with some {@code Fault}s, and {@code Search} makes many runs.
 */
package io.blockdb.raft.rules;
